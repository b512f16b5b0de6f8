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

/** Whatever is held takes along what waits for it, and its own migrations and smoke tests, unless an open job needs one of those. */
function heldWith({ wanted, open }: StagedDeploy, waiting: readonly string[]): ReadonlySet<string> {
  const isNeeded = (job: string) => open.some((one) => withDependants(wanted, job).has(one))
  const takenAlong = (name: string) => [
    ...dependantsOf(wanted, name),
    ...jobsAround(wanted, name).filter((job) => !isNeeded(job)),
  ]
  return reachable([...waiting, ...open.flatMap((job) => waitingFor(wanted, job))], takenAlong)
}

/**
 * The components that stay out of the release of a job: if one of them failed there, the rollback would discard the outputs. A job
 * that runs `before` others runs with each change of them, so they have to share its release.
 */
function waitingFor(stack: Stack, job: string): readonly string[] {
  const settings = stack.components[job]
  if (settings?.kind === 'job' && settings.before.length > 0) return []
  return [...withDependants(stack, job)].filter((name) => name !== job)
}

function withDependants(stack: Stack, name: string): ReadonlySet<string> {
  return reachable([name], (one) => dependantsOf(stack, one))
}

/** Lists the components that wait for this one directly. */
function dependantsOf({ components }: Stack, name: string): readonly string[] {
  const following = components[name]?.kind === 'job' ? components[name].before : []
  return Object.keys(components).filter((other) => following.includes(other) || components[other]?.needs.includes(name))
}

/** Lists the jobs that run before or after a component. */
function jobsAround({ components }: Stack, name: string): readonly string[] {
  return Object.entries(components).flatMap(([other, job]) =>
    job.kind === 'job' && [...job.before, ...job.after].includes(name) ? other : [],
  )
}

function reachable(first: readonly string[], next: (name: string) => readonly string[]): ReadonlySet<string> {
  const found = new Set(first)
  for (const name of found) for (const other of next(name)) found.add(other)
  return found
}
