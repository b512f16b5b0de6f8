import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import type { Survey } from '@windlass/target/survey'
import { takeSnapshot } from '../src/findings/snapshot.ts'
import { readActions } from '../src/records/action-history.ts'
import { Watch } from '../src/watch/watch.ts'
import { watchStateSchema } from '../src/watch/watch-state.ts'
import { chainRelease } from './simulated-release.ts'
import { simulate } from './simulation.ts'

const { signal } = new AbortController()
const minuteMs = 60_000

/** A chain of three nodes and an app that needs it, with a watcher that has seen them healthy. */
export async function watched(rendered = chainRelease({})) {
  const simulation = simulate()
  const { clock, target } = simulation
  await simulation.deploy(rendered)
  await simulation.pause()
  const messages: WatchEvent[] = []
  const disk = { freeShare: 0.5 }
  const start = (stored: unknown) =>
    new Watch({
      state: watchStateSchema.parse(stored),
      figures: [],
      words: { windlass: (command) => `windlass ${command}` },
      uses: { node: [], app: ['node'] },
      afterMs: 30_000,
      nowMs: () => clock.nowMs(),
      send: (message) => messages.push(message),
    })
  let watch = start({ sinceMs: clock.nowMs() })
  const snapshot = async () => {
    const sizes = { requestedBytes: 1e9, capacityBytes: 1e9, availableBytes: disk.freeShare * 1e9 }
    const volumes: Survey['volumes'] = [{ name: '/home', component: '', state: 'bound', detail: '', ...sizes }]
    const survey = { atMs: 0, containers: [], machines: [], gaps: [], volumes }
    // A signal gets slower with each one that is derived from it.
    const { signal } = new AbortController()
    return { ...(await takeSnapshot({ target, clock, signal, depth: 'replicas' })), survey }
  }
  const watchFor = async (ms: number) => {
    for (const endMs = clock.nowMs() + ms; clock.nowMs() < endMs; ) {
      watch.noteActions(await readActions({ records: target.records, signal }))
      watch.look(await snapshot())
      await clock.sleep({ ms: watch.everyMs, signal })
    }
  }
  await watchFor(minuteMs)
  return {
    ...simulation,
    messages,
    disk,
    snapshot,
    watchFor,
    types: () => messages.map(({ type }) => type),
    remind: (severity: 'warning' | 'critical') =>
      watch.remind({ type: 'release', severity, title: 'Upgrade.', text: '' }),
    acknowledge: (forMs: number) =>
      watch.acknowledge({ id: watch.report(1).alarms?.[0]?.id ?? '', forMs, by: 'a test' }),
    stopWatcher: (by: 'command' | 'system') => watch.noteStop(by),
    restartWatcher(stored: unknown = JSON.parse(JSON.stringify(watch.state))) {
      watch = start(stored)
    },
    /** Starts a broken replica again, as it was deployed. */
    mend: (id: string, ordinal: number) => simulation.world.replace(id, ordinal),
  }
}
