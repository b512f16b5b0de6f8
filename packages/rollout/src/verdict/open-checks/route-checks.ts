import type { Unverified } from '@windlass/facts/gate-state'
import { askRoutes } from '../../findings/route-results.ts'
import { updateBaseline } from '../../gates/baseline-record.ts'
import { accept, isWithdrawn } from '../../routes/route-history.ts'
import { unverifiedRoutes } from '../requests/route-rules.ts'
import type { CheckContext } from './check-row.ts'

/** Lists the routes and checks that do not work now. */
export async function failingRoutes(now: CheckContext): Promise<readonly Unverified[] | undefined> {
  const { run, snapshot, observation } = now
  if (snapshot) return snapshot.routes && unverifiedRoutes(snapshot.routes)
  // In the other stages, the gate of the ingress has just tested every route.
  const isUntested = run === undefined || run.stage === 'action' || run.stage === 'unchanged'
  return isUntested ? unverifiedRoutes(await askRoutes(now, observation, now.release)) : []
}

/** Makes the present responses of the withdrawn routes among these checks their baseline. */
export async function acceptWithdrawnRoutes(now: CheckContext, checks: readonly Unverified[]): Promise<void> {
  const accepted = (await askRoutes(now, now.observation, now.release))
    .filter(isWithdrawn)
    .filter(({ backends, component }) => checks.some(({ subject }) => subject === (backends[0] ?? component)))
  await updateBaseline(now.target.records, now.signal, (known) => accept(known, accepted))
}
