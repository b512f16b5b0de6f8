import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { askRuntime, askRuntimeLater, containerRuntimeSchema } from './container-runtime.ts'
import { listeningAddresses } from './port-holder.ts'
import { readProc } from './process-identity.ts'

/** A container, and the volume with its data, by their common name. */
export const containerSchema = z.strictObject({
  runtime: containerRuntimeSchema,
  name: z.string(),
  /** If compose gives the name: the label that tells this container from one of the same name that compose has started. */
  owner: z.string().optional(),
})

export const ownerLabel = 'windlass.owner'
/** Label of a one-off container: `PROJECT/SERVICE` of the service that must not run beside it. */
export const excludesLabel = 'windlass.excludes'
export const homeLabel = 'windlass.home'

export type Container = z.infer<typeof containerSchema>

/** The program in each container, by the process of its client. */
const programs = new Map<number, number>()
/**
 * When the engine last reported no process for a container, by the PID of the container's client. This limits repeated
 * queries, because a release observes all containers whenever one changes.
 */
const askedAtMs = new Map<number, number>()
const askAgainMs = 30_000
/** The question for a process blocks the observation, which has a time limit of its own. */
const processAnswerMs = 5_000

/** The process that uses memory and CPU time: of a container, its program and not its client. */
export function measuredProcess(client: number, container?: Container): number {
  if (container === undefined || programs.has(client)) return programs.get(client) ?? client
  if (Date.now() - (askedAtMs.get(client) ?? 0) < askAgainMs) return client
  const words = ['inspect', '--format', '{{.State.Pid}}', container.name]
  const pid = Number(askRuntime(container.runtime, words, processAnswerMs) ?? 0)
  if (pid > 0) programs.set(client, pid)
  else askedAtMs.set(client, Date.now())
  return pid || client
}

/** Whether the control group of a process is frozen, as `docker pause` does it. */
export function isFrozen(pid: number): boolean {
  const read = (path: string) => readProc(() => readFileSync(path, 'utf8')) ?? ''
  const groups = read(`/proc/${pid}/cgroup`)
  const [first, unified] = [/^\d+:freezer:(.+)$/m, /^0::(.+)$/m].map((line) => line.exec(groups)?.[1])
  if (first !== undefined) return read(`/sys/fs/cgroup/freezer${first}/freezer.state`).startsWith('FROZEN')
  return unified !== undefined && read(`/sys/fs/cgroup${unified}/cgroup.events`).includes('frozen 1')
}

/** The IDs of the containers with the label of an owner. */
export function ownContainers({ runtime, owner }: Container): string[] {
  const ids = askRuntime(runtime, ['ps', '--all', '--quiet', '--filter', `label=${ownerLabel}=${owner}`])
  return ids ? ids.split('\n') : []
}

/**
 * Kills and removes a container, if it exists. A container of a compose project is removed only if `how` is `for good`.
 */
export function removeContainer(container: Container, how?: 'for good'): void {
  const { runtime, name, owner } = container
  for (const one of owner === undefined ? [name] : ownContainers(container)) {
    if (askRuntime(runtime, ['kill', one]) !== undefined) askRuntime(runtime, ['wait', one])
    if (owner === undefined || how === 'for good') askRuntime(runtime, ['rm', '--force', one])
  }
}

/** Sends a container the stop signal of its image, and kills it after `graceMs`. False if it does not exist. */
export async function drainContainer({ runtime, name }: Container, graceMs: number): Promise<boolean> {
  const words = ['stop', '-t', String(Math.ceil(graceMs / 1_000)), name]
  return (await askRuntimeLater(runtime, words, { extraMs: graceMs })) !== undefined
}

/**
 * Why a container cannot be ready, whatever its published port says: Docker accepts connections there before the program runs.
 * `undefined` if nothing speaks against it. `port` is one inside the container.
 */
export async function containerObjection(
  { runtime, name }: Container,
  port: number | undefined,
): Promise<string | undefined> {
  const template = '{{.State.Running}} {{.State.Pid}} {{.Id}}'
  const answer = await askRuntimeLater(runtime, ['container', 'inspect', '--format', template, name])
  const [isRunning, pid, id = ''] = answer?.split(' ') ?? []
  if (answer === undefined || isRunning === 'false') return 'its container is not running yet'
  // If the engine runs in a virtual machine, the number is that of another process here.
  const isVisible = id !== '' && readProc(() => readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.includes(id)
  if (port === undefined || !isVisible) return undefined
  const addresses = listeningAddresses(port, `/proc/${pid}`)
  if (addresses.length === 0) return `nothing listens on port ${port} in its container`
  if (addresses.some(({ scope }) => scope !== 'loopback')) return undefined
  return `it listens on port ${port} of its container's loopback only; let it listen on 0.0.0.0`
}
