import { unstrippedRouteWarnings } from '@windlass/stack/node-routes'
import { componentsIn } from '@windlass/stack/stored-stack'
import { probeLimitsOf } from '@windlass/target/pod-traits'
import { changedMigrators } from '../../plan/data/may-migrate.ts'
import type { Plan } from '../../plan/plan.ts'
import { untestedPodWarnings } from '../../plan/resource/test-pod-rules.ts'
import { lastDeployed } from '../../records/history.ts'
import { arrivingKeyWarnings } from '../../safety/keys/attester-starts.ts'
import { changedKeyWarnings } from '../../safety/keys/new-keys.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import { returnWarnings } from './abandoned-canary.ts'
import type { GatheredFacts } from './gather-facts.ts'
import { withOutageWarning } from './outage-warnings.ts'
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
  ({ wanted }) => unstrippedRouteWarnings(componentsIn(wanted.description)),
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

const patientSeconds = 86_400

/** Warns of the user's own probes with which Kubernetes would kill a pod while it migrates its data. */
export function impatientProbes(wanted: DescribedRelease, good: DescribedRelease | undefined): readonly string[] {
  return changedMigrators(wanted, good).flatMap(({ resource }) => {
    const containers = probeLimitsOf(resource)
    const { component } = resource
    const described = componentsIn(wanted.description)[component]
    const isRendered = described !== undefined && ['chain', 'database', 'service'].includes(described.kind)
    const subject = `${component} may migrate its data, but Kubernetes kills`
    if (isRendered) {
      const { live, startup } = described.probes ?? {}
      const seconds = containers[0]?.livenessSeconds
      // The default startup probe only connects, and a program may open its port before it migrates.
      if (seconds === undefined || !live || startup) return []
      return `${subject} it if its port is open and \`probes.live\` fails for ${seconds} s. Give \`probes.startup\` the same request.`
    }
    return containers.flatMap(({ name, startupSeconds, livenessSeconds }) => {
      const seconds = startupSeconds ?? livenessSeconds
      if (seconds === undefined || seconds >= patientSeconds) return []
      return `${subject} its container ${name} if the ${startupSeconds === undefined ? 'livenessProbe' : 'startupProbe'} fails for ${seconds} s, which can ruin the data. Give it a startupProbe that allows a day.`
    })
  })
}
