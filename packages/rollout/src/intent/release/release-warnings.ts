import { unstrippedRouteWarnings } from '@windlass/stack/node-routes'
import { storedStack } from '@windlass/stack/stored-stack'
import type { Plan } from '../../plan/plan.ts'
import { untestedPodWarnings } from '../../plan/resource/test-pod-rules.ts'
import { lastDeployed } from '../../records/history.ts'
import { arrivingKeyWarnings } from '../../safety/keys/attester-starts.ts'
import { changedKeyWarnings } from '../../safety/keys/new-keys.ts'
import { returnWarnings } from './abandoned-canary.ts'
import type { GatheredFacts } from './gather-facts.ts'
import { impatientProbes } from './impatient-probes.ts'
import { mixedVersionWarnings, withOutageWarning } from './outage-warnings.ts'
import { takenBackWarnings } from './taken-back.ts'

type WarningRule = (gathered: GatheredFacts, plan: Plan) => readonly string[] | Promise<readonly string[]>

/** In the order in which they are printed. */
const warningRules: readonly WarningRule[] = [
  ({ recovery }) => (recovery ? [recovery.warning] : []),
  ({ wanted }) => wanted.warnings ?? [],
  ({ resumed }) => resumed?.warnings ?? [],
  takenBackSettings,
  ({ context: { target, signal }, facts }) => returnWarnings({ records: target.records, signal }, facts.releases),
  (_, plan) => plan.warnings,
  ({ plannedJobs }, plan) => plannedJobs.warningsFor(plan),
  ({ isDryRun, facts }, plan) => (isDryRun ? untestedPodWarnings(plan, facts.description, facts.observation) : []),
  ({ wanted }) => unstrippedRouteWarnings(storedStack(wanted.description).components),
  ({ wanted }, plan) => mixedVersionWarnings(plan, wanted.description),
  ({ facts }) => changedKeyWarnings(facts.situation),
  ({ facts }, plan) => arrivingKeyWarnings({ ...facts, plan }),
  ({ wanted, facts }) => impatientProbes(wanted, lastDeployed(facts.releases)),
]

/** Adds to the plan of a release all that its user should know before it runs. */
export async function withWarnings(gathered: GatheredFacts, plan: Plan): Promise<Plan> {
  const warnings: string[] = []
  for (const rule of warningRules) warnings.push(...(await rule(gathered, plan)))
  return withOutageWarning({ ...plan, warnings }, gathered.wanted.description, gathered.facts.observation)
}

async function takenBackSettings({ context, wanted, running, facts }: GatheredFacts): Promise<readonly string[]> {
  const { target, signal, holder } = context
  const { description, intent } = wanted
  const replaced = intent.kind === 'deploy' ? (running ?? lastDeployed(facts.releases)) : undefined
  if (replaced === undefined) return []
  const kinds = wanted.followsRunning || running === undefined ? (['set'] as const) : undefined
  return takenBackWarnings({ records: target.records, signal, running: replaced, description, intent, holder, kinds })
}
