import { describeError } from '@windlass/errors/describe-error'
import type { ObservedChain } from '@windlass/facts/ask-chains'
import { withDeadline } from '@windlass/facts/clock'
import { errorLines } from '@windlass/interfaces/log-text'
import { hasCondition } from '@windlass/target/condition'
import { type Observation, type ObservedReplica, withoutCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { logIn } from '../run/replica-log.ts'
import type { Failure, RolloutEvent } from '../run/rollout-event.ts'
import type { TargetContext } from '../store/target-context.ts'
import { type Diagnosis, type DiagnosisInput, diagnoseFailure } from './diagnose-failure.ts'
import { observeChains } from './observe-chains.ts'
import { failureParagraph } from './paragraph.ts'

const lookMs = 20_000
const maxFileLength = 64 * 1024
const maxEvents = 500

/**
 * Collects the evidence of a failure and diagnoses its cause. Changes nothing. Evidence that cannot be collected is
 * reported in `gaps`; throws only the reason of `signal`.
 */
export async function collectEvidence(
  options: TargetContext & {
    readonly release: number
    readonly file: string | undefined
    /** Names what has failed, if that is not the release itself. */
    readonly subject?: string
    readonly plan: RunnablePlan
    readonly failure: Failure
    readonly events: readonly RolloutEvent[]
  },
): Promise<{ readonly evidence: Evidence; readonly input: DiagnosisInput }> {
  const { target, clock, signal, release, file, plan, failure, events } = options
  const gaps: string[] = []
  const attempt = async <T>(what: string, task: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> => {
    try {
      const result = await withDeadline({ clock, ms: lookMs, signal, task })
      if (result.state === 'done') return result.value
      gaps.push(`${what}: nothing within ${lookMs / 1000} s`)
    } catch (error) {
      signal.throwIfAborted()
      gaps.push(`${what}: ${describeError(error).message}`)
    }
    return undefined
  }

  const seen = await attempt('observation', (look) => target.observe({ signal: look }))
  const observation = seen && withFailedTestPod(seen, failure)
  const { rendered } = plan
  const chains =
    observation &&
    (await attempt('chains', (look) => observeChains({ target, clock, signal: look, rendered, observation })))
  const collected = await Promise.all(
    concerned(failure, plan.rendered).map(async (component) => {
      const files = await attempt(`evidence of ${component}`, (look) => target.evidence({ component, signal: look }))
      return files ? ([component, shortened(files)] as const) : undefined
    }),
  )
  const components = Object.fromEntries(collected.filter((entry) => entry !== undefined))

  const input = { failure, rendered: plan.rendered, observation, chains: chains ?? [] }
  const diagnosis = withErrors(diagnoseFailure(input), input, components)
  const paragraph = failureParagraph({
    release,
    subject: options.subject,
    operations: plan.operations,
    diagnosis,
    input,
  })
  const evidence: Evidence = {
    release,
    file,
    atMs: clock.nowMs(),
    failure,
    diagnosis,
    paragraph,
    operations: plan.operations,
    events: withoutRepetition(events).slice(-maxEvents),
    observation,
    chains: input.chains,
    components,
    gaps,
  }
  return { evidence, input }
}

/** Lists the test pod that has failed among the replicas of its Deployment, so that it is diagnosed like one. */
function withFailedTestPod(observation: Observation, failure: Failure): Observation {
  const resources = observation.resources.map(({ testPod, ...resource }) =>
    testPod && resource.id === failure.resource && !hasCondition(testPod, 'terminating', 'down')
      ? { ...resource, replicas: [...resource.replicas, testPod] }
      : resource,
  )
  return { ...observation, resources }
}

/** Returns evidence in its stored form, which leaves out the parts of an observation that serve only for decisions. */
export function storedEvidence(evidence: Evidence): unknown {
  const { observation } = evidence
  const stored = ({ unreachableHosts: _, wasOutOfMemory: __, ...replica }: ObservedReplica) => ({
    ...replica,
    readiness: withoutCondition(replica.readiness),
  })
  const resources = observation?.resources.map(({ desiredReplicas: _, ...resource }) => ({
    ...resource,
    readiness: withoutCondition(resource.readiness),
    replicas: resource.replicas.map(stored),
    stopped: resource.stopped?.map(stored),
  }))
  return { ...evidence, observation: observation && { ...observation, resources } }
}

/** Adds the last errors of the replica at fault, unless the finding already quotes its log. */
function withErrors(diagnosis: Diagnosis, input: DiagnosisInput, components: Evidence['components']): Diagnosis {
  const { resource, component = '', ordinals, cause } = input.failure
  if (cause === 'target-error' || diagnosis.finding.includes('\n')) return diagnosis
  const replicas = input.observation?.resources.find(({ id }) => id === resource)?.replicas ?? []
  const judged = replicas.filter(({ ordinal }) => ordinals.length === 0 || ordinals.includes(ordinal))
  const errors = (diagnosis.replica ? [diagnosis.replica] : judged.map(({ name }) => name))
    .map((replica) => ({ replica, lines: errorLines(logIn(components[component] ?? {}, replica)) }))
    .find(({ lines }) => lines.length > 0)
  return { ...diagnosis, errors }
}

/** Drops repeated progress events: an operation reports its wait at every observation. */
function withoutRepetition(events: readonly RolloutEvent[]): RolloutEvent[] {
  const reported = new Map<string, string>()
  return events.filter((event) => {
    if (event.type !== 'operation-progress') return true
    const key = `${event.stage} ${event.operation}`
    const repeated = reported.get(key) === event.verdict.reason
    reported.set(key, event.verdict.reason)
    return !repeated
  })
}

/** The failed component and its neighbours along `needs`; all components if the run as a whole failed. */
function concerned(failure: Failure, rendered: Rendered): string[] {
  const { component } = failure
  if (component === undefined) return [...new Set(rendered.resources.map((resource) => resource.component))]
  const componentOf = new Map(rendered.resources.map((resource) => [resource.id, resource.component]))
  const neighbours = rendered.resources.flatMap((resource) => {
    const needed = resource.needs.map((id) => componentOf.get(id))
    if (resource.component === component) return needed
    return needed.includes(component) ? [resource.component] : []
  })
  return [...new Set([component, ...neighbours.filter((neighbour) => neighbour !== undefined)])]
}

/** Truncates each file from the start, because the last lines of a log explain the failure. */
function shortened(files: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(files).map(([name, text]) => [
      name,
      text.length > maxFileLength ? `… (shortened)\n${text.slice(-maxFileLength)}` : text,
    ]),
  )
}

/** The evidence of a failed release, collected before anything was changed. Stored as one record of the history. */
export interface Evidence {
  readonly release: number
  /** Absolute path of the stack file that was deployed. */
  readonly file: string | undefined
  readonly atMs: number
  readonly failure: Failure
  readonly diagnosis: Diagnosis
  /** The diagnosis, with the point where the rollout stopped and the replicas that still served. */
  readonly paragraph: string
  /** The planned operations, with their differences. */
  readonly operations: RunnablePlan['operations']
  readonly events: readonly RolloutEvent[]
  readonly observation?: Observation | undefined
  readonly chains: readonly ObservedChain[]
  /** Maps each component to the names and contents of the files that the target gives for it. */
  readonly components: Readonly<Record<string, Readonly<Record<string, string>>>>
  /** Evidence that could not be collected, and why. */
  readonly gaps: readonly string[]
}
