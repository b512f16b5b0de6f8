import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ComposeWatch } from '../compose/compose-commands.ts'
import { ensureHome, type Home, homeAt } from '../files/home.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import type { ReplicaStatus } from '../state/set-status.ts'
import { isStopped, recordStop } from '../state/stops.ts'
import { followOutsideEnd, followOutsideStart } from './outside-stops.ts'
import type { RunnerContext } from './runner-context.ts'

const container = { runtime: 'docker', name: 'node', owner: 'owner', compose: { directory: '/shop' } }
const replica = { name: 'node-0', launch: { container }, care: { stopGraceMs: 1_000 } } as unknown as DesiredReplica

/** Makes a home with a stand-in for Docker, which lists its calls in the file `calls` and then runs the script. */
function homeWithDocker(script: string): Home {
  const home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-stops-')))
  ensureHome(home)
  writeFileSync(join(home.root, 'docker'), `#!/bin/sh\ncd '${home.root}'\necho "$*" >>calls\n${script}`, {
    mode: 0o755,
  })
  vi.stubEnv('PATH', `${home.root}:${process.env['PATH']}`)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(home.root, { recursive: true })
  })
  return home
}

test.each([
  ['windlass', false],
  ['key-guard', true],
] as const)('after a start through Docker, a stop by %s lasts: %s', async (by, lasts) => {
  const home = homeWithDocker('echo id')
  recordStop(home, replica.name, by)
  await followOutsideStart(home, replica)
  expect(readFileSync(join(home.root, 'calls'), 'utf8')).toContain('stop -t 1 id')
  expect(isStopped(home, replica.name)).toBe(lasts)
})

test('a container that has missed its stop signal while it started gets a second one', async () => {
  // The first stop lasts until the second one has come.
  const home = homeWithDocker(`case "$1" in
    stop) if mkfifo ended; then cat ended; else echo >ended; fi;;
    *) echo id;;
  esac`)
  await followOutsideStart(home, replica)
  expect(readFileSync(join(home.root, 'calls'), 'utf8').match(/^stop /gm)).toHaveLength(2)
})

test.each([
  ['start stop', '', 'stop'],
  ['start stop', 'restart', 'restart'],
  ['start stop start', '', 'restart'],
  ['stop start stop', 'restart stop', 'stop'],
  ['start', '', undefined],
])('after the events "%s" and the late event "%s", the end of a container counts as %s', async (events, late, end) => {
  const home = homeWithDocker(`case "$*" in
    *event=restart) printf '%s\\n' ${events}; if grep -q inspect calls; then printf '%s\\n' ${late}; fi;;
    events*) printf '%s\\n' ${events};;
    ps*) echo id;;
  esac`)
  const status = { name: replica.name, startedAtMs: 0, stopGraceMs: 1_000 } as ReplicaStatus
  const context = { home, composeWatch: new ComposeWatch() } as RunnerContext
  expect(await followOutsideEnd(context, status, replica.launch)).toBe(end)
  expect(isStopped(home, replica.name)).toBe(end === 'stop')
  expect(readFileSync(join(home.root, 'calls'), 'utf8').includes('stop -t 1 id')).toBe(end !== 'stop')
})
