import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { askRuntime, askRuntimeLater, containerRuntimeSchema } from './container-runtime.ts'
import { listeningAddresses } from './port-holder.ts'
import { readProc } from './process-identity.ts'

/** A container, and the volume with its data, by their common name. */
export const containerSchema = z.strictObject({ runtime: containerRuntimeSchema, name: z.string() })

export type Container = z.infer<typeof containerSchema>

/** The program in each container, by the process of its client. */
const programs = new Map<number, number>()

/** The process that uses memory and CPU time: of a container, its program and not its client. */
export function measuredProcess(client: number, container?: Container): number {
  if (container === undefined || programs.has(client)) return programs.get(client) ?? client
  const pid = Number(askRuntime(container.runtime, ['inspect', '--format', '{{.State.Pid}}', container.name]) ?? 0)
  if (pid > 0) programs.set(client, pid)
  return pid || client
}

/** Removes a container at once; does nothing if it does not exist. */
export function removeContainer({ runtime, name }: Container): void {
  if (askRuntime(runtime, ['kill', name]) !== undefined) askRuntime(runtime, ['wait', name])
  askRuntime(runtime, ['rm', '--force', name])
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
  if (isRunning !== 'true') return 'its container is not running yet'
  // If the engine runs in a virtual machine, the number is that of another process here.
  const isVisible = readProc(() => readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.includes(id)
  if (port === undefined || !isVisible) return undefined
  const addresses = listeningAddresses(port, `/proc/${pid}`)
  if (addresses.length === 0) return `nothing listens on port ${port} in its container`
  if (addresses.some(({ scope }) => scope !== 'loopback')) return undefined
  return `it listens on port ${port} of its container's loopback only; let it listen on 0.0.0.0`
}
