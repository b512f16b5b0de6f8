import { sharedKeyRisk } from '@windlass/facts/shared-keys'
import { maySign } from '@windlass/interfaces/signing'
import type { Holder } from '@windlass/target/claim'
import { missedHeightOf } from '../records/missed-halts.ts'
import type { TargetContext } from '../store/target-context.ts'
import { hadToStopForKey, keySources, type Situation } from './situation.ts'

/**
 * Sorts the stopped replicas into those that any command may start, and those that only `start NAME` may. The latter map to a
 * clause that says why.
 */
export async function unnamedStarts(
  context: TargetContext,
  situation: Situation,
): Promise<{ readonly free: ReadonlySet<string>; readonly held: ReadonlyMap<string, string> }> {
  const { observation, wanted, present, deployed } = situation
  const free = new Set<string>()
  const held = new Map<string, string>()
  for (const { id, stopped = [] } of observation.resources)
    for (const { name, lostData, isStoppedOutside, replacement } of stopped) {
      const holders = [...wanted, ...present, ...deployed].filter((one) => one.resource === id && hasReplica(one, name))
      // A signer that compose runs in its place has never been at rest, so taking it back is a restart.
      const isRestart = isStoppedOutside && replacement?.isRunning
      if (!isRestart && holders.some((holder) => mayHoldKey(context, holder))) held.set(name, 'it may sign')
      else if (holders.some(({ mayHavePower }) => mayHavePower) && hadToStopForKey(situation, name))
        held.set(name, `it ${sharedKeyRisk}`)
      else if (lostData) held.set(name, 'its data is gone')
      else if ((await missedHeightOf(context, name)) !== undefined) held.set(name, 'it has missed an upgrade')
      else free.add(name)
    }
  return { free, held }
}

/** Warns that a removal ends the stop of nodes that do not sign. */
export function endedStopWarnings({ observation, present }: Situation): readonly string[] {
  const isSentry = (id: string, replica: string) =>
    present.some((one) => one.resource === id && one.isChain && one.signs === 'no' && hasReplica(one, replica))
  return observation.resources
    .flatMap(({ id, stopped = [] }) => stopped.filter(({ name }) => isSentry(id, name)))
    .map(({ name }) => `This ends the stop of ${name}: the next \`up\` or \`deploy\` starts it too.`)
}

export function hasReplica({ addresses }: Holder, replica: string): boolean {
  const replicas = addresses.filter(({ kind }) => kind === 'replica')
  return replicas.length === 0 || replicas.some(({ name }) => name === replica)
}

/** A compose project needs no stack file, so nothing may say that its validator signs. Its key may have moved since the stop. */
export function mayHoldKey({ target }: Pick<TargetContext, 'target'>, holder: Holder): boolean {
  if (holder.signs !== 'undeclared') return maySign(holder.signs)
  const keys = keySources(holder).flatMap(({ kind, name }) => (kind === 'path' && target.keys?.findKeys(name)) || [])
  return /validator|signer/i.test(holder.name) || keys.some(({ kind }) => kind === 'key-file')
}
