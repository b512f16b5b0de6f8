import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { processSetSchema } from '@windlass/target/process-set'
import { onTestFinished, vi } from 'vitest'
import { ensureHome, type Home, homeAt } from '../src/files/home.ts'
import { type DesiredReplica, type DesiredSet, defaultProbing, writeDesiredSet } from '../src/state/desired-set.ts'

/** Creates a home without a supervisor, which is deleted after the test. */
export function temporaryHome(): Home {
  const home = homeAt(realpathSync(mkdtempSync(join(tmpdir(), 'windlass-home-'))))
  onTestFinished(() => rmSync(home.root, { recursive: true }))
  ensureHome(home)
  return home
}

/** Describes the replica `node-0` with one version of its code. */
export function desiredReplica(home: Home, content = 'first'): DesiredReplica {
  const dataDirectory = join(home.data, 'node-0')
  const restart = processSetSchema.shape.restart.parse(undefined)
  return {
    ordinal: 0,
    name: 'node-0',
    digest: content,
    revision: content,
    launch: { entry: 'node', arguments: [], environment: {}, ports: {}, secretFiles: {}, dataDirectory, content },
    care: { probes: {}, probing: defaultProbing, restart, stopGraceMs: 0, maxLogBytes: 1 },
  }
}

/** Stores the wanted state of the component `node`. */
export function writeSet(home: Home, replicas: DesiredReplica[], applied = replicas): DesiredSet {
  const set = {
    id: 'processes/node',
    component: 'node',
    digest: 'set',
    generation: 1,
    inherited: {},
    applied,
    replicas,
  }
  writeDesiredSet(home, set)
  return set
}

/** Makes a shell script the only program on the PATH of this test. Returns a function that lists its calls. */
export function standInProgram({ root }: Home, name: string, script: string): () => string[] {
  const log = join(root, 'calls')
  writeFileSync(log, '')
  writeFileSync(join(root, name), `#!/bin/sh\necho "$*" >>'${log}'\n${script}\n`, { mode: 0o755 })
  vi.stubEnv('PATH', root)
  onTestFinished(() => void vi.unstubAllEnvs())
  return () => readFileSync(log, 'utf8').split('\n').slice(0, -1)
}
