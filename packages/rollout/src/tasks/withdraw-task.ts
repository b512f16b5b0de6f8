import { followReadiness } from '@windlass/facts/follow-readiness'
import { withdrawnNodes } from '@windlass/facts/readiness'
import type { ObservedReplica } from '@windlass/target/observation'
import { chainGateOf } from '../plan/chain-gate.ts'
import { expectedRelease } from '../records/history.ts'
import type { WatcherTask, Watching } from './watcher-task.ts'

const stopMs = 3_000

/** Takes unresponsive, forked or lagging nodes out of rotation. */
export function withdrawWrongNodes(watching: Watching, component: string): WatcherTask {
  const { target, clock, watch, withdraw } = watching
  const workload = () =>
    expectedRelease(watch.latest?.releases ?? [])?.rendered.workloads.find((one) => one.component === component)
  let replicas: readonly ObservedReplica[] = []
  /**
   * The last applied state of each replica, by name. `sinceMs` identifies the run of the replica that it was applied
   * to.
   */
  const applied = new Map<string, { readonly isWithdrawn: boolean; readonly sinceMs: number }>()

  const apply = async (withdrawn: ReadonlyMap<string, string>, signal: AbortSignal) => {
    // Nodes return before others leave, so that one always serves.
    for (const replica of replicas.toSorted((a, b) => Number(withdrawn.has(a.name)) - Number(withdrawn.has(b.name)))) {
      const { name, readiness } = replica
      const [last, isWithdrawn] = [applied.get(name), withdrawn.has(name)]
      if (last?.isWithdrawn === isWithdrawn && last.sinceMs === readiness.sinceMs) continue
      await withdraw(component, replica, isWithdrawn, signal)
      applied.set(name, { isWithdrawn, sinceMs: readiness.sinceMs })
      const title = isWithdrawn ? `${name} gets no requests: ${withdrawn.get(name)}.` : `${name} gets requests again.`
      if (isWithdrawn !== (last?.isWithdrawn ?? false))
        watch.record({ type: 'watcher', severity: 'info', title, text: '' })
    }
  }

  const run = async (signal: AbortSignal) => {
    const spec = chainGateOf(workload())
    if (spec === undefined) return
    const readyReplicas = async () => {
      const { resources } = await target.observe({ isQuick: true, signal })
      replicas = resources.find(({ id }) => id === workload()?.resource)?.replicas ?? []
      return replicas.filter(({ readiness }) => readiness.state === 'ready' || readiness.state === 'unknown')
    }
    try {
      for await (const readiness of followReadiness({ target, clock, signal, component, spec }, readyReplicas)) {
        // Kubernetes itself keeps requests from pods that are not ready.
        await apply(withdrawnNodes(readiness, watching.config.cluster ? [] : replicas), signal)
        if (JSON.stringify(chainGateOf(workload())) !== JSON.stringify(spec)) return
      }
    } finally {
      // When these checks stop, every replica gets requests again.
      await apply(new Map(), AbortSignal.timeout(stopMs))
    }
  }
  return { name: `readiness of ${component}`, everyMs: 2_000, run }
}
