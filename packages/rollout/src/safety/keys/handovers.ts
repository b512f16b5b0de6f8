import { maySign } from '@windlass/interfaces/signing'
import { type Claim, claimsExcept, claimsInWords, type Holder, sharedClaims } from '@windlass/target/claim'
import type { Collision } from '../../plan/plan-context.ts'
import { dataOf, haveOtherKeys, publicKeys, type Situation, sharedKeys } from '../situation.ts'

/** A holder that must end before another one starts. */
export interface Handover extends Collision {
  readonly from: Holder
  readonly to: Holder
}

/**
 * Finds what must stop first. For example, the compose service `lighthouse` ends before `teku` starts if it has a volume and
 * both mount `./keys`. The planner orders the removals, and the checker refuses a plan that lacks one.
 */
export function findHandovers(situation: Situation): readonly Handover[] {
  return situation.wanted.flatMap((to) =>
    situation.present.flatMap((from): Handover[] => {
      if (from.id === to.id && from.resource === to.resource) return []
      const pair = { from, to, present: from.resource, wanted: to.resource }
      const because = from.outlivesRelease && !maySign(from.signs) ? undefined : whyFirst(situation, from, to)
      if (because !== undefined) return [{ ...pair, because, mustEnd: true }]
      // The operating system already prevents two processes from having the same port or name.
      const [address] = from.resource === to.resource ? [] : sharedClaims(to.addresses, from.addresses)
      return address
        ? [{ ...pair, because: `${to.name} gets its ${address.kind} ${address.name}`, mustEnd: false }]
        : []
    }),
  )
}

function whyFirst(situation: Situation, from: Holder, to: Holder): string | undefined {
  if (from.id === to.id) return maySign(from.signs) ? `${to.name} may sign, and starts again` : undefined
  const next = situation.wanted.find(({ id }) => id === from.id)
  const before = situation.present.filter((one) => one.id === to.id && !isEnding(situation, one))
  const gained = claimsExcept(heldBy(to), before.flatMap(heldBy))
  const gets = (claims: readonly Claim[]) => `${to.name} gets ${claimsInWords(claims.slice(0, 1))}`

  const keys = sharedClaims(sharedKeys(to, from), gained)
  const moved = next ? claimsExcept(keys, sharedKeys(to, next)) : keys
  if (moved.length > 0) return gets(moved)
  if (next !== undefined || from.isJob) return undefined

  const shared = sharedClaims(gained, heldBy(from))
  if (shared.length > 0 && dataOf(situation, from).length > 0) return gets(shared)

  const changes = before.length === 0 || (maySign(to.signs) && before.some(({ digest }) => digest !== to.digest))
  const maySucceed = changes && !to.isJob && to.signs !== 'no' && !haveOtherKeys(from, to)
  return maySign(from.signs) && maySucceed ? `it may sign, and ${to.name} may get its key` : undefined
}

function heldBy(holder: Holder): readonly Claim[] {
  return [...publicKeys(holder), ...holder.inputs, ...holder.data]
}

function isEnding({ observation }: Situation, { resource }: Holder): boolean {
  return observation.resources.some(({ id, digest }) => id === resource && digest === '')
}
