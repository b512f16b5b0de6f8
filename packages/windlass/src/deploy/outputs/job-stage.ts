import { isCodedError } from '@windlass/errors/coded-error'
import type { Problem } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { takeComponents } from '@windlass/stack/with-components'

interface StagedDeploy {
  readonly running: Stack | undefined
  readonly wanted: Stack
  /** The jobs that have to run before their outputs can be used. */
  readonly open: readonly string[]
}

interface JobStage {
  /** The components that this release updates. */
  readonly first: readonly string[]
  readonly taken: Stack
}

/**
 * Returns the stack of the release in which the open jobs run. The `waiting` components stay as they are, and so do those that
 * are only valid together with them, such as a watcher that names a new detector.
 */
export function stageOfJobs(deploy: StagedDeploy, waiting: readonly string[]): JobStage {
  const { running, wanted, open } = deploy
  const held = heldWith(deploy, waiting)
  const first = Object.keys(wanted.components).filter((name) => !held.has(name))
  try {
    return { first, taken: takeComponents(running, wanted, first) }
  } catch (error) {
    if (!isCodedError(error, 'STACK_INVALID')) throw error
    const problems: readonly Problem[] = Object(error.details).problems
    const invalid = first.filter((name) => problems.some(({ path }) => path.split('.')[1] === name))
    const more = [...waiting, ...invalid]
    const heldThen = heldWith(deploy, more)
    if (invalid.length === 0 || open.every((job) => heldThen.has(job))) throw error
    return stageOfJobs(deploy, more)
  }
}

function heldWith({ wanted, open }: StagedDeploy, waiting: readonly string[]): ReadonlySet<string> {
  return withTheirJobs(wanted, [...waiting, ...open.flatMap((job) => waitingFor(wanted, job))], open)
}

/**
 * The components that stay out of the release of a job: if one of them failed there, the rollback would discard the outputs. A job
 * that runs `before` others runs with each change of them, so they have to share its release.
 */
function waitingFor(stack: Stack, job: string): readonly string[] {
  const settings = stack.components[job]
  if (settings?.kind === 'job' && settings.before.length > 0) return []
  return [...withDependants(stack, [job])].filter((name) => name !== job)
}

/** Components that wait for the `open` jobs take their migrations and smoke tests along, unless an open job needs one of those. */
function withTheirJobs(stack: Stack, names: readonly string[], open: readonly string[]): ReadonlySet<string> {
  const held = withDependants(stack, names)
  const jobs = Object.entries(stack.components).flatMap(([name, job]) => {
    if (job.kind !== 'job' || held.has(name) || ![...job.before, ...job.after].some((one) => held.has(one))) return []
    return open.some((one) => withDependants(stack, [name]).has(one)) ? [] : name
  })
  return jobs.length === 0 ? held : withTheirJobs(stack, [...held, ...jobs], open)
}

/** These components, and all that wait for one of them. */
function withDependants({ components }: Stack, names: readonly string[]): ReadonlySet<string> {
  const found = new Set(names)
  for (const name of found)
    for (const [other, component] of Object.entries(components)) {
      const isAfter = components[name]?.kind === 'job' && components[name].before.includes(other)
      if (isAfter || component.needs.includes(name)) found.add(other)
    }
  return found
}
