import { hadKeyIn, type KeyedNode, whySharingKey } from '@windlass/facts/shared-keys'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { readBaseline } from '../gates/baseline-record.ts'
import { askKeys, whyKeyOfStopped } from '../gates/reported-keys.ts'
import type { AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { operationOn } from '../plan/plan-context.ts'
import type { Release } from '../records/release.ts'
import type { RunResult } from '../run/run-plan.ts'
import { stopOf } from '../safety/decode-stops.ts'
import { readSituation } from '../safety/read-situation.ts'
import type { Situation } from '../safety/situation.ts'
import { updateStopRecord } from '../store/stop-record.ts'
import { ranAt } from '../verdict/replicas/new-replicas.ts'
import type { ChangeContext } from './change-context.ts'
import type { Intent } from './intent.ts'

/** Describes a change whose gate has found two nodes with one validator key. */
interface KeySharingChange {
  readonly rendered: Rendered
  readonly release: Release | undefined
  readonly before: Observation
  /** The nodes that reported the shared key to the gate. */
  readonly sharers: readonly KeyedNode[]
}

type Stop = AnyOperationOf<'stop-replicas'>

interface SecondSigner {
  readonly resource: string
  readonly name: string
  readonly ordinal: number
}

export const stopByHand = 'Stop one of them now with `windlass stop`.'

/**
 * Returns an intent that stops the replicas that a change started with another node's validator key. They stay stopped
 * during a rollback, because the key may be in their data. The resulting hint is stored in the outer change's history.
 */
export function secondSignersIntent(failed: KeySharingChange): Intent<RunnablePlan, { readonly hint: string }> {
  const { rendered, release } = failed
  return {
    what: 'stop a second signer',
    advise: async () => [],
    async draft(changeContext) {
      const operations = await stopsOf(changeContext, failed)
      const observation = await changeContext.target.observe({ isQuick: true, signal: changeContext.signal })
      const situation = await readSituation(changeContext, {
        wanted: release,
        releases: release ? [release] : [],
        observation,
      })
      return {
        plan: { rendered, operations, warnings: [] },
        situation,
        record: async () => ({
          settings: { stage: 'action', release, onFailure: 'go-on' },
          async finish({ ran }) {
            if (operations.length === 0) await recordSuspects(changeContext, situation, failed.sharers)
            return { result: { hint: hintAfter(ran, operations) } }
          },
        }),
      }
    },
  }
}

/** Records key sharers that have `signs: false`, so that if the user stops one, it is not started again automatically. */
function recordSuspects(context: ChangeContext, situation: Situation, sharers: readonly KeyedNode[]): Promise<void> {
  const denying = sharers.filter(({ spec }) => spec.custom?.signs === false).map(({ name }) => name)
  const suspects = situation.observation.resources.flatMap(({ id, replicas }) =>
    replicas
      .filter(({ name }) => denying.includes(name))
      .map((replica) => stopOf(context, situation, { ...replica, resource: id, by: 'key-guard' })),
  )
  return updateStopRecord(context, (stops) => [...suspects, ...stops])
}

function hintAfter(ran: RunResult, stops: readonly Stop[]): string {
  if (ran.state === 'failed') return `${ran.failure.detail} ${stopByHand}`
  if (ran.state === 'interrupted' || stops.length === 0) return stopByHand
  return `Windlass has stopped ${namesIn(stops).join(', ')}. Give each node a key of its own before any tool starts it, and then run \`windlass start ${namesIn(stops).join(' ')} --accept-double-signing\`.`
}

function namesIn(stops: readonly Stop[]): readonly string[] {
  return stops.flatMap(({ replicas }) => replicas.map(({ name }) => name))
}

/**
 * Chooses which nodes to stop. Nodes that were running before the change keep running. Among new nodes, one that is
 * declared as a signer keeps the key, and the oldest wins a tie.
 */
async function stopsOf(changeContext: ChangeContext, failed: KeySharingChange): Promise<Stop[]> {
  const { rendered, before } = failed
  const { nodes: recorded } = await readBaseline(changeContext.target.records, changeContext.signal)
  const hadKey = hadKeyIn(recorded, false)
  const nodes = (await askKeys(changeContext, rendered.workloads))
    .map((node) => ({
      ...node,
      isNew: node.replica !== undefined && !ranAt(before, node.replica),
      deniesKey: node.spec.custom?.signs === false,
      sinceMs: node.replica?.readiness.sinceMs ?? 0,
    }))
    .toSorted(
      (a, b) => Number(a.isNew) - Number(b.isNew) || Number(a.deniesKey) - Number(b.deniesKey) || a.sinceMs - b.sinceMs,
    )
  const reasons = await Promise.all(
    nodes.map(
      (node, index) =>
        whySharingKey(node, nodes.slice(0, index), hadKey) ?? whyKeyOfStopped(changeContext, node, recorded),
    ),
  )
  const confirmed = nodes.filter((node, index) => node.isNew && reasons[index])
  const second: readonly SecondSigner[] = confirmed.length > 0 ? confirmed : await startedSharers(changeContext, failed)
  return rendered.resources.flatMap((resource) => {
    const own = second.filter((node) => node.resource === resource.id)
    if (own.length === 0) return []
    return {
      id: `stop:${resource.id}`,
      kind: 'stop-replicas',
      ...operationOn(resource, []),
      reason: 'another node has the same validator key',
      guardsKey: true,
      replicas: own.map(({ name, ordinal }) => ({ name, ordinal })),
    }
  })
}

/**
 * Finds the key sharers that this change started, for use when they no longer respond. They must still be stopped,
 * because a crashed node would restart with the same key.
 */
async function startedSharers(
  { target, signal }: ChangeContext,
  { before, sharers }: KeySharingChange,
): Promise<SecondSigner[]> {
  const { resources } = await target.observe({ isQuick: true, signal })
  return resources.flatMap(({ id, replicas }) =>
    replicas
      .filter((replica) => sharers.some(({ name }) => name === replica.name) && !ranAt(before, replica))
      .map(({ name, ordinal }) => ({ resource: id, name, ordinal })),
  )
}
