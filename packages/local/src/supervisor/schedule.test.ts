import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Cron } from 'croner'
import { expect, onTestFinished, test, vi } from 'vitest'
import { ComposeWatch } from '../compose/compose-commands.ts'
import { ensureHome, homeAt } from '../files/home.ts'
import type { Care } from '../state/desired-set.ts'
import { AddressKeeper } from './address-keeper.ts'
import { FileCarrier } from './file-carrier.ts'
import { PowerCutGuard } from './guards/power-cut-guard.ts'
import { PlannedStops } from './planned-stops.ts'
import { ReplicaRunner } from './replica-runner.ts'
import { WriteWatch } from './write-watch.ts'

const care: Care = {
  probes: {},
  probing: {
    startingIntervalMs: 10,
    readyIntervalMs: 10,
    timeoutMs: 1_000,
    silentProbes: 1,
    failedLiveProbes: 1,
    unprobedReadyMs: 0,
  },
  restart: { policy: 'on-failure', budget: 0, windowMs: 600_000 },
  stopGraceMs: 1_000,
  maxLogBytes: 1_000,
  schedule: '* * * * *',
}

test.each([
  ['its next runs', { state: 'progressing', reason: 'Starting' }],
  ['a new supervisor', { state: 'failed', reason: 'RunFailed' }],
] as const)('a scheduled job stays failed through %s, until a run succeeds', async (_, first) => {
  const home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-schedule-')))
  onTestFinished(() => rmSync(home.root, { recursive: true, force: true }))
  ensureHome(home)
  // A schedule has no time below a minute.
  const soon = vi.spyOn(Cron.prototype, 'nextRun').mockImplementation(() => new Date(Date.now() + 50))
  onTestFinished(() => soon.mockRestore())
  using writes = new WriteWatch(home, () => undefined)
  const replica = { ordinal: 0, name: 'job-0', digest: 'a', revision: 'a' }
  const readiness = { ...first, detail: '', sinceMs: 0 } as const
  const reasons: string[] = []
  const gone = Promise.withResolvers<void>()
  const runner: ReplicaRunner = new ReplicaRunner({
    setId: 'processes/job',
    context: {
      home,
      log: () => undefined,
      running: () => new Map(),
      powerCut: new PowerCutGuard(home, () => undefined),
      writes,
      files: new FileCarrier(home, { running: () => [], onError: () => undefined }),
      addresses: new AddressKeeper(home),
      plannedStops: new PlannedStops(home),
      composeWatch: new ComposeWatch(),
    },
    status: { ...replica, process: null, run: 0, startedAtMs: null, restarts: 0, readiness, stopGraceMs: 0, exits: [] },
    onChange: () => reasons.push(runner.status.readiness.reason),
    onGone: gone.resolve,
  })
  const launch = {
    entry: '/bin/sh',
    arguments: ['-c', 'test -e "$0/2" && exit; test -e "$0/1" && : >"$0/2"; : >"$0/1"; exit 3', home.root],
    environment: {},
    ports: {},
    dataDirectory: join(home.data, replica.name),
    secretFiles: {},
  }
  const set = { id: 'processes/job', component: 'job', needs: [], inherited: {}, awaited: undefined }
  runner.want({ ...replica, launch, care }, { set, retry: false })
  await expect
    .poll(() => runner.status)
    .toMatchObject({ exits: expect.arrayContaining([expect.objectContaining({ code: 0 })]) })
  runner.want(undefined, { set, retry: false })
  await gone.promise
  const changes = reasons.filter((reason, index) => reason !== reasons[index - 1])
  expect(changes[0] === 'RunFailed').toBe(first.state === 'failed')
  expect(changes.slice(changes.indexOf('RunFailed')).slice(0, 2)).toEqual(['RunFailed', 'Scheduled'])
})
