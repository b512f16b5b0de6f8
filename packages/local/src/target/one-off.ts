import { randomUUID } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { composeLabels, type EngineContainer, hasEnded } from '../compose/engine-containers.ts'
import { exclusiveOneOff, foreignContainers, isCopyOf } from '../compose/predecessors.ts'
import type { Home } from '../files/home.ts'
import { composeSpec, prepareEngine } from '../launch/compose-command.ts'
import { createContainer } from '../launch/launcher.ts'
import { networkOf } from '../processes/container-network.ts'
import { askRuntime } from '../processes/container-runtime.ts'
import { excludesLabel } from '../processes/containers.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { findLostVote, findMissingData } from '../supervisor/guards/data-guard.ts'
import { type AttachedCommand, terminalOptions } from './run-program.ts'

export interface OneOff {
  readonly replica: string
  readonly command: readonly string[]
  /** Whether the service may sign, so that only one of its containers may exist at a time. */
  readonly isExclusive: boolean
}

/**
 * Creates a container like that of a replica, with another command and without its published ports, aliases and addresses.
 * Returns what runs it; the engine then removes it. Throws `LOCAL_ONE_OFF_REFUSED`.
 */
export async function createOneOff(home: Home, { replica, command, isExclusive }: OneOff): Promise<AttachedCommand> {
  const set = readDesiredSets(home).find(({ applied }) => applied.some(({ name }) => name === replica))
  const wanted = set?.applied.find(({ name }) => name === replica)
  const container = wanted?.launch.container
  if (set === undefined || wanted === undefined || container?.compose === undefined)
    throw refusal(`${replica} is no compose service.`, 'Use `windlass exec` without --new.')
  const { runtime, compose, calls } = container
  const isSecond = (found: EngineContainer) => !hasEnded(found) && isCopyOf(found, compose, Number.POSITIVE_INFINITY)
  const other =
    isExclusive &&
    (exclusiveOneOff(runtime, compose) ?? foreignContainers(home, runtime, compose.project).find(isSecond))
  if (other)
    throw refusal(`The container ${other.Name} has the key of ${replica}.`, 'Wait until it has ended, or remove it.')
  const missing = await findMissingData(home, wanted)
  if (missing) throw refusal(`${replica} cannot start.`, missing.finding.detail)

  const name = `${compose.project}-${compose.service}-run-${randomUUID().slice(0, 8)}`
  const oneOff = {
    ...compose,
    name,
    command: [...command],
    published: [],
    networks: compose.networks.map((network) => ({ name: network.name, creation: network.creation, aliases: [] })),
    options: [...compose.options, '--rm', '--tty=false', ...terminalOptions()],
  }
  const labels: Record<string, string> = { [composeLabels.isOneOff]: 'True' }
  if (isExclusive) labels[excludesLabel] = `${compose.project}/${compose.service}`
  const launch = { ...wanted.launch, container: { ...container, name } }
  const start = { home, launch, container, inherited: set.inherited }
  const gateway = calls.length > 0 && compose.networks.length > 0 ? (await networkOf(runtime, true)).gateway : undefined
  const spec = composeSpec(start, oneOff, { ...(await prepareEngine(start, oneOff)), gateway, labels })
  await createContainer(spec, set.inherited)
  const lostVote = await findLostVote(home, { ...wanted, launch })
  if (lostVote === undefined)
    return { command: [runtime, 'start', '--attach', '--interactive', name], env: set.inherited }
  askRuntime(runtime, ['rm', name])
  throw refusal(`${replica} cannot start.`, lostVote.finding.detail)
}

function refusal(message: string, hint: string): CodedError {
  return new CodedError('LOCAL_ONE_OFF_REFUSED', message, { hint })
}
