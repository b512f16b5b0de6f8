import { maySign } from '@windlass/contract/signing'
import { sharedKeyRisk } from '@windlass/facts/shared-keys'
import type { Holder } from '@windlass/target/claim'
import { readBaseline, updateBaseline } from '../gates/baseline-record.ts'
import type { TargetContext } from '../plan/target-context.ts'
import { missedHeightOf } from '../records/missed-halts.ts'
import { keySources, type Situation } from './situation.ts'

/**
 * Sorts the stopped replicas into those that any command may start, and those that only `start NAME` may. The latter map to a
 * clause that says why.
 */
export async function unnamedStarts(
  context: TargetContext,
  { observation, wanted, present, deployed }: Situation,
): Promise<{ readonly free: ReadonlySet<string>; readonly held: ReadonlyMap<string, string> }> {
  const free = new Set<string>()
  const held = new Map<string, string>()
  for (const { id, stopped = [] } of observation.resources)
    for (const { name, lostData } of stopped) {
      const holders = [...wanted, ...present, ...deployed].filter((one) => one.resource === id && hasReplica(one, name))
      if (holders.some((holder) => mayHoldKey(context, holder))) held.set(name, 'it may sign')
      else if (holders.some(({ mayHavePower }) => mayHavePower) && (await hadToStopForKey(context, name)))
        held.set(name, `it ${sharedKeyRisk}`)
      else if (lostData) held.set(name, 'its data is gone')
      else if ((await missedHeightOf(context, name)) !== undefined) held.set(name, 'it has missed an upgrade')
      else free.add(name)
    }
  return { free, held }
}

/**
 * Records before a removal the stops that must outlast it, and that the record of signers lacks. The holders that an earlier
 * removal has recorded stay.
 */
export async function rememberStops(
  context: TargetContext,
  { observation, present }: Situation,
  volumes: 'keep' | 'delete',
): Promise<void> {
  const isGone = (id: string) => !present.some((holder) => holder.id === id)
  const kept = (ids: ReadonlySet<string>) => (volumes === 'keep' && ids.size > 0 ? [...ids] : undefined)
  await updateBaseline(context.target.records, context.signal, (known) => {
    const second = new Set(known.secondSigners?.filter(isGone))
    const undeclared = new Set(known.undeclaredSigners?.filter(isGone))
    for (const holder of present) {
      const { stopped = [] } = observation.resources.find(({ id }) => id === holder.resource) ?? {}
      for (const { name } of stopped.filter((replica) => hasReplica(holder, replica.name))) {
        if (known.stoppedForKey?.includes(name)) second.add(holder.id)
        if (holder.signs === 'undeclared' && mayHoldKey(context, holder)) undeclared.add(holder.id)
      }
    }
    return {
      stoppedForKey: undefined,
      uncheckedKeys: undefined,
      secondSigners: kept(second),
      undeclaredSigners: kept(undeclared),
    }
  })
}

/** Warns that a removal ends the stop of nodes that do not sign. */
export function endedStopWarnings({ observation, present }: Situation): readonly string[] {
  const isSentry = (id: string, replica: string) =>
    present.some((one) => one.resource === id && one.isChain && one.signs === 'no' && hasReplica(one, replica))
  return observation.resources
    .flatMap(({ id, stopped = [] }) => stopped.filter(({ name }) => isSentry(id, name)))
    .map(({ name }) => `This ends the stop of ${name}: the next \`up\` or \`deploy\` starts it too.`)
}

async function hadToStopForKey({ target, signal }: TargetContext, replica: string): Promise<boolean> {
  const { stoppedForKey = [] } = await readBaseline(target.records, signal)
  return stoppedForKey.includes(replica)
}

function hasReplica({ addresses }: Holder, replica: string): boolean {
  const replicas = addresses.filter(({ kind }) => kind === 'replica')
  return replicas.length === 0 || replicas.some(({ name }) => name === replica)
}

/** A compose project needs no stack file, so nothing may say that its validator signs. Its key may have moved since the stop. */
export function mayHoldKey({ target }: Pick<TargetContext, 'target'>, holder: Holder): boolean {
  if (holder.signs !== 'undeclared') return maySign(holder.signs)
  const keys = keySources(holder).flatMap(({ kind, name }) => (kind === 'path' && target.findKeys?.(name)) || [])
  return /validator|signer/i.test(holder.name) || keys.some(({ kind }) => kind === 'key-file')
}
