import type { Overview, Rollout } from '../../dashboard-state.ts'
import type { Live } from '../live-state.ts'
import type { Headline } from '../parts/mark.tsx'
import { countText, listText } from '../words.ts'
import { isPermanent, isStopped, readyReplicas } from './component-state.ts'

/** Says what serves, and how many alerts wait for a person. */
export function headlineOf(live: Live): Headline {
  const { tone, sentence } = stateHeadline(live)
  const alerts = live.state.detectors?.flatMap((detector) => detector.alerts) ?? []
  const open = alerts.filter(({ label, isFromFile }) => label === undefined && !isFromFile).length
  if (open === 0 || tone === 'busy') return { tone, sentence }
  const count = `${countText(open, 'alert')} ${open === 1 ? 'is' : 'are'} open.`
  return { tone: tone === 'good' ? 'warn' : tone, sentence: `${sentence} ${count}` }
}

function stateHeadline({ state: { overview, rollout, actions = [] } }: Live): Headline {
  if (overview === undefined) return { tone: 'busy', sentence: 'Loading.' }
  // A drill leaves what runs alone, so it must not hide a problem.
  const action = actions.find(({ status, isDrill }) => status === 'running' && !isDrill)
  if (action) return { tone: 'busy', sentence: `In progress: ${action.what}.` }
  const { deploy } = overview
  if (deploy === undefined || rollout?.state === 'running') return releaseHeadline(overview, rollout)
  const summary = deploy.summary.replace(/^./, (letter) => letter.toUpperCase())
  const outage = outageSentence(overview)
  const sentence = `${summary}. ${outage ?? servingSentence(overview)}`
  if (deploy.isRunning) return { tone: 'busy', sentence }
  return { tone: outage || overview.state === 'unhealthy' ? 'bad' : 'warn', sentence }
}

/** Returns a rollout that has failed. The failure of one that has completed is over once the stack is healthy. */
export function standingFailure(rollout: Rollout | null | undefined, { state }: Overview): Rollout | undefined {
  return rollout?.failure && !(rollout.state === 'succeeded' && state === 'healthy') ? rollout : undefined
}

function releaseHeadline(overview: Overview, rollout: Rollout | null | undefined): Headline {
  const { state, release, reasons, target } = overview
  const failed = standingFailure(rollout, overview)
  if (failed && state !== 'reading') return failureHeadline(failed, overview)
  if (rollout?.state === 'running') return { tone: 'busy', sentence: rolloutSentence(rollout) }
  if (state === 'reading') return { tone: 'busy', sentence: `Reading ${target} …` }
  // The overview is from before the release ended, or the progress from before it began.
  if (overview.isChanging && rollout?.state !== 'abandoned')
    return { tone: 'busy', sentence: 'The release is changing. Checking what runs …' }
  if (release === undefined && overview.components.length === 0 && state !== 'unknown')
    return { tone: 'idle', sentence: 'Nothing runs here yet.' }
  const problems = countText(reasons.length, 'problem')
  const name = release === undefined ? 'The release' : `Release ${release}`
  const outage = outageSentence(overview)
  switch (state) {
    case 'healthy':
      // A component that was stopped on purpose is no problem for `health`.
      if (outage) return { tone: 'warn', sentence: outage }
      if (overview.hasOpenChecks) return { tone: 'warn', sentence: `${name} serves, but is not verified.` }
      return {
        tone: 'good',
        sentence: `${name} ${rollout?.release === release && rollout?.assurance === 'verified' ? 'is verified, and serves' : 'serves'}.`,
      }
    case 'checking':
      if (outage) return { tone: 'warn', sentence: outage }
      return { tone: 'busy', sentence: `${name} runs. Checking whether it works …` }
    case 'degraded':
      // Adopted workloads that are scaled to zero are no outage, but they do not serve either.
      if (overview.components.every(({ runs }) => !runs))
        return { tone: 'warn', sentence: `${name} runs no replicas, and has ${problems}.` }
      return {
        tone: 'warn',
        sentence: outage ?? `${name} serves, with ${problems}${reducedText(overview)}.`,
      }
    case 'unhealthy':
      return { tone: 'bad', sentence: outage ?? `${name} runs, but has ${problems}.` }
    case 'unknown':
      return { tone: 'warn', sentence: 'Nothing is known to be wrong, but not everything could be seen.' }
  }
}

/** `xai test`: the stack and its environment; only one of them if they have the same name. */
export function placeOf({ name, environment }: NonNullable<Overview['stack']>): string {
  return name === environment ? name : `${name} ${environment}`
}

/** Whether the release has failed, and the one before it is being restored or was. */
export function hasRollback({ stages }: Rollout): boolean {
  return stages.some(({ name }) => name === 'rollback')
}

function rolloutSentence({ release, what }: Rollout): string {
  return `Release ${release} is being rolled out${what === 'deploy' ? '' : `: ${what}`}.`
}

function failureHeadline(rollout: Rollout, overview: Overview): Headline {
  const { release, state, failure } = rollout
  const outage = outageSentence(overview)
  const where = failure?.component === undefined ? '' : ` in ${failure.component}`
  const rollback =
    state === 'rolled-back'
      ? ' and was rolled back'
      : state === 'running' && hasRollback(rollout)
        ? ' and is being rolled back'
        : ''
  const what = state === 'abandoned' ? 'was interrupted' : `failed${where}${rollback}`
  return {
    tone: outage || overview.state === 'unhealthy' ? 'bad' : 'warn',
    sentence: `Release ${release} ${what}. ${outage ?? servingSentence(overview)}`,
  }
}

/** Names the components, and the workloads of the others, of which no replica serves. */
function outageSentence({ components }: Overview): string | undefined {
  const permanent = components.filter(isPermanent)
  const down = permanent.filter((one) => !one.replicas.some(({ state }) => state === 'ready' || state === 'unknown'))
  const all = permanent.flatMap((one) => (down.includes(one) ? one.name : (one.downWorkloads ?? [])))
  if (all.length === 0) return undefined
  const [isOne, names] = [all.length === 1, listText(all)]
  const rest = down.length < permanent.length ? '; the rest runs' : ''
  if (all.length === down.length && down.every(isStopped)) return `${names} ${isOne ? 'is' : 'are'} stopped${rest}.`
  return `${names} ${isOne ? 'does' : 'do'} not serve${rest}.`
}

function servingSentence({ state, components }: Overview): string {
  if (state === 'reading' || state === 'checking') return 'Checking what serves …'
  const ready = components.flatMap(({ replicas }) => replicas).filter(({ state }) => state === 'ready')
  const numbers = [...new Set(ready.flatMap(({ release }) => release ?? []))].toSorted((one, other) => one - other)
  if (numbers.length > 1) return `Parts of releases ${listText(numbers.map(String))} serve.`
  return numbers.length === 0 ? 'No release is seen to serve.' : `Release ${numbers[0]} still serves.`
}

/** The components that serve with fewer replicas than wanted. */
function reducedText({ components }: Overview): string {
  const reduced = components
    .filter((component) => isPermanent(component) && readyReplicas(component) < component.wanted)
    .map((component) => `${readyReplicas(component)} of ${component.wanted} replicas of ${component.name} serve`)
  return reduced.length === 0 ? '' : `: ${listText(reduced)}`
}
