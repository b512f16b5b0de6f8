import { latestRelease, readUsableReleases } from '@windlass/rollout/history'
import { portsOf, withMovedPorts } from '@windlass/stack/moved-ports'
import type { Stack } from '@windlass/stack/stack'
import { defineRecord } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import { usageError } from '../command.ts'

/** The record of a state directory whose stack does not use the ports of its file. */
const record = defineRecord({
  name: 'port-offset',
  schema: z.int(),
  onDamage: 'ignore',
  loss: 'The ports of the last release apply instead.',
})
const stepPorts = 100
const highestPort = 65_535

/** Returns the stack with the ports that `up --free-ports` has chosen for this state directory. */
export async function withPortOffset(stack: Stack, { records }: Target, signal: AbortSignal): Promise<Stack> {
  const { value = 0, damage } = await record.inspect({ records, signal })
  const latest = damage && latestRelease((await readUsableReleases({ records, signal })).releases)
  const offset = latest?.description?.portOffset ?? value
  return offset === 0 ? stack : withMovedPorts(stack, offset)
}

/** Moves all ports of a stack by the same number, so that all are free. While it runs, they stay. */
export async function chooseFreePorts(stack: Stack, target: Target, signal: AbortSignal): Promise<void> {
  if (Object.values(stack.components).some(({ kind }) => kind === 'compose'))
    throw usageError('--free-ports cannot move the ports of a compose file.', 'Change them in that file.')
  const { resources } = await target.observe({ signal })
  if (resources.some(({ readiness }) => readiness.state === 'ready')) return
  const { findPortHolder } = await import('@windlass/local/port-holder')
  const ports = portsOf(stack)
  const areFree = async (offset: number) => {
    for (const port of ports) if ((await findPortHolder(port + offset)) !== undefined) return false
    return true
  }
  let offset = 0
  while (!(await areFree(offset)) && Math.max(...ports) + offset + stepPorts <= highestPort) offset += stepPorts
  await record.write({ records: target.records, signal }, offset)
}
