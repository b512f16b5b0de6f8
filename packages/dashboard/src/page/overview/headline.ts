import type { Overview, Rollout, ShownAlert } from '../../dashboard-state.ts'
import { isOpen, isSerious, whyUnread } from '../detector/open-alerts.ts'
import type { Live } from '../live-state.ts'
import type { Headline } from '../parts/mark.tsx'
import { countText, listText, stoppedText } from '../words.ts'
import { isPermanent, isStopped, readyReplicas } from './component-state.ts'

const stateWords = { healthy: 'Healthy', degraded: 'Degraded', unhealthy: 'Unhealthy', unknown: 'Unknown' } as const

/** Says the state as `health` does, what serves, and how many alerts wait for a person. */
export function headlineOf(live: Live): Headline {
  const { overview, detectors = [] } = live.state
  // What was read before may no longer be true.
  if (live.problems.overview !== undefined) return { tone: 'warn', sentence: 'Unknown. The state could not be read.' }
  const { tone, sentence } = stateHeadline(live)
  if (overview === undefined || tone === 'busy') return { tone, sentence }
  const open = detectors.flatMap(({ alerts }) => alerts).filter(isOpen)
  const sentences = [
    stateSentence(overview, tone),
    sentence,
    alertsSentence(open),
    detectors.some(whyUnread) && !overview.isStopped && 'Not all alerts could be read.',
  ]
  return {
    tone: tone === 'good' && open.some(isSerious) ? 'warn' : tone,
    sentence: sentences.filter(Boolean).join(' '),
  }
}

/** A place that has never had a release has no state, and neither has one that is still being checked. */
function stateSentence(overview: Overview, tone: Headline['tone']): string | undefined {
  const { state } = overview
  if (overview.isStopped) return 'Stopped.'
  return tone === 'idle' || state === 'reading' || state === 'checking' ? undefined : `${stateWords[state]}.`
}

function alertsSentence(open: readonly ShownAlert[]): string | undefined {
  if (open.length === 0) return undefined
  if (open.length === 1) return `1 ${open[0]?.severity} alert is open.`
  const serious = open.filter(isSerious).length
  return `${countText(open.length, 'alert')} are open${serious > 0 ? `, ${serious} of them high or critical` : ''}.`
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
  if (overview.isStopped) return { tone: 'idle', sentence: 'Nothing runs, and the data is kept.' }
  if (release === undefined && overview.components.length === 0 && state !== 'unknown')
    return { tone: 'idle', sentence: 'Nothing runs here yet.' }
  const problems = countText(reasons.length, 'problem')
  const name = release === undefined ? 'The release' : `Release ${release}`
  const outage = outageSentence(overview)
  const stopped = stoppedReplicas(overview)
  switch (state) {
    case 'healthy':
      // A component that was stopped on purpose is no problem for `health`.
      if (outage) return { tone: 'warn', sentence: outage }
      if (stopped.length > 0) return { tone: 'warn', sentence: `${name} serves, but ${stoppedText(stopped)}.` }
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
      return { tone: 'warn', sentence: 'No problem was found, but not everything could be seen.' }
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
  const rest = down.length < permanent.length ? '; the rest runs' : ''
  if (all.length === down.length && down.every(isStopped)) return `${stoppedText(all)}${rest}.`
  return `${listText(all)} ${all.length === 1 ? 'does' : 'do'} not serve${rest}.`
}

function stoppedReplicas({ components }: Overview): readonly string[] {
  return components.flatMap(({ replicas }) => replicas).flatMap(({ name, state }) => (state === 'stopped' ? name : []))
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
