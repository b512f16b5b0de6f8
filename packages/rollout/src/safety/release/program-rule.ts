import { CodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { MissingProgram } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { withPredecessors } from '../../plan/operation-graph.ts'
import type { Plan } from '../../plan/plan.ts'
import { runsJob } from '../../records/job-runs.ts'
import type { Release } from '../../records/release.ts'
import type { StackRule } from './release-facts.ts'

interface ProgramFacts {
  readonly target: Pick<Target, 'programs' | 'builds'>
  readonly plan: Plan
  readonly stack: Stack
  readonly observation: Observation
  readonly releases: readonly Release[]
}

interface SuppliedProgram extends MissingProgram {
  /** The components whose build or job runs earlier, and could still install the program. */
  readonly suppliers: readonly string[]
}

/** Refuses a release that would start programs which this machine lacks. A rollback brings its own files, and is exempt. */
export const programsExist: StackRule = {
  exempts: ['rollback', 'halt'],
  warnsInDryRun: true,
  riskOf(facts) {
    const missing = missingPrograms({ ...facts, target: facts.changeContext.target })
    return refusalOf(missing) ?? (missing.length > 0 ? { unverified: [], warnings: missing.map(describe) } : undefined)
  },
}

/** Applies {@link programsExist} again after builds, or before a deploy that takes several releases. Throws `ROLLOUT_PROGRAM_MISSING`. */
export function refuseMissingPrograms(facts: ProgramFacts): void {
  const refusal = refusalOf(missingPrograms(facts))
  if (refusal === undefined) return
  const { code, message, hint, details } = refusal
  throw new CodedError(code, `${message} The change was not started.`, { hint, details })
}

function refusalOf(missing: readonly SuppliedProgram[]): CodedError | undefined {
  if (missing.every(({ suppliers }) => suppliers.length > 0)) return undefined
  const message = ['This machine lacks programs that the release starts:', ...missing.map(describe)].join('\n  ')
  return new CodedError('ROLLOUT_PROGRAM_MISSING', message, {
    hint: 'Install the programs or correct their names, or leave a component out with `enabled: false`.',
    details: { programs: missing.map(({ component, program }) => ({ component, program })) },
  })
}

function describe({ component, program, reason, suppliers }: SuppliedProgram): string {
  return suppliers.length === 0
    ? `${component}: ${reason}.`
    : `${component}: \`${program}\` is not on the PATH, so it starts only if ${suppliers.join(' or ')} installs it.`
}

function missingPrograms(facts: ProgramFacts): readonly SuppliedProgram[] {
  const { target, plan, stack } = facts
  const { programs } = target
  if (programs === undefined) return []
  const { resources } = plan.rendered
  const builds = target.builds?.missing(resources).map(({ component }) => component) ?? []
  const started = resources.filter((resource) => isStarted(resource, facts))
  const jobs = started.filter(({ component }) => stack.components[component]?.kind === 'job')
  return started.flatMap((resource) =>
    programs.missingPrograms(resource).flatMap((missing) => {
      const before = resourcesBefore(plan, resource)
      const earlierJobs = jobs.filter(({ id }) => before.has(id)).map((job) => job.component)
      return withSuppliers(missing, stack, { builds, earlierJobs }) ?? []
    }),
  )
}

/**
 * Finds the components that could still install a missing program. `builds` lists all that are built, in order. Returns `undefined`
 * for a file of the project that one of them will probably create.
 */
export function withSuppliers(
  missing: MissingProgram,
  stack: Stack,
  { builds, earlierJobs }: { readonly builds: readonly string[]; readonly earlierJobs: readonly string[] },
): SuppliedProgram | undefined {
  const { component, program, isOfBuild, isOfProject } = missing
  // All builds run before the first job.
  const earlier = isOfBuild ? builds.slice(0, builds.indexOf(component)) : [...builds, ...earlierJobs]
  if (stack.components[component]?.kind === 'ingress') {
    // Nearly every job precedes the ingress, so only one whose settings name its program counts.
    const suppliers = earlier.filter((name) => commandsOf(stack, name).includes(program))
    return { ...missing, reason: `\`${program}\` is not on the PATH`, suppliers }
  }
  return isOfProject && earlier.length > 0 ? undefined : { ...missing, suppliers: [...new Set(earlier)] }
}

function commandsOf({ components }: Stack, name: string): string {
  const component = components[name]
  if (component?.kind !== 'job' && component?.kind !== 'service') return ''
  return [name, component.run, component.args, component.prepare].flat(2).join(' ')
}

function isStarted({ id, component }: Resource, { plan, stack, releases, observation }: ProgramFacts): boolean {
  const settings = stack.components[component]
  if (settings?.kind === 'job') {
    const isWatched = Object.values(stack.components).some(({ kind }) => kind === 'watcher')
    return !(isWatched && settings.schedule !== undefined) && runsJob(plan, component, releases)
  }
  const operations = plan.operations.filter(({ resource }) => resource === id)
  const observed = observation.resources.find((resource) => resource.id === id)
  const isStopped = observed?.replicas.length === 0 && (observed.stopped ?? []).length > 0
  if (isStopped && !operations.some((operation) => plan.resuming?.includes(operation.id))) return false
  return operations.some(({ kind }) => kind === 'apply')
}

/** Returns the ids of the other resources whose operations a resource waits for, directly or not. */
function resourcesBefore({ operations }: Plan, { id }: Resource): ReadonlySet<string> {
  const awaited = withPredecessors(operations, ({ resource }) => resource === id)
  return new Set(awaited.map(({ resource }) => resource).filter((resource) => resource !== id))
}
