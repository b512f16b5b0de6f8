import { variableOfKey } from '@windlass/interfaces/process-environment'
import { localPort } from '@windlass/stack/replicas'
import type { ProcessSet } from '@windlass/target/process-set'
import {
  type ClientCommand,
  type EthereumChain,
  ethereumCommands,
  ethereumPorts,
  furtherPorts,
} from '../ethereum-commands.ts'
import { joinPeers } from '../join-peers.ts'
import { scriptText } from '../script-text.ts'
import { unrenderable } from '../unrenderable.ts'
import { portVariable } from '../variable-names.ts'
import { loopback, processSet } from './process-set.ts'

const variable = (name: string) => `$(${name})`
const data = variable('WINDLASS_DATA_DIR')
const ordinalVariable = variableOfKey('ordinal')
const addressVariable = variableOfKey('address')

/** The nodes of an Ethereum chain. Both clients of a node are one process group, so that they are replaced together. */
export function ethereumProcesses(name: string, chain: EthereumChain): ProcessSet {
  const { network, beacon, replicas, addresses } = chain
  const isShared = replicas > 1
  const ports = { ...ethereumPorts(chain), ...furtherPorts(chain, isShared) }
  const files = typeof network === 'string' ? undefined : network.files
  if (typeof network !== 'string' && files === undefined)
    throw unrenderable(name, 'its `network` does not name the directory of its `files`')
  const isPrivate = files !== undefined
  const eachNode = (addressOf: (ordinal: number) => string) =>
    Array.from({ length: replicas }, (_, at) => addressOf(at))
  const { execution, consensus } = ethereumCommands(name, chain, {
    isShared,
    port: (port) => variable(portVariable(port)),
    values: { data, files, address: loopback, listen: loopback, hosts: undefined },
    ordinal: variable(ordinalVariable),
    nodes: isPrivate ? eachNode((other) => `${loopback}:${localPort(ports.p2p, other)}`) : [],
  })
  const beaconOf = (ordinal: number) =>
    `${loopback}:${localPort(ports.beacon, ordinal)}/${localPort(ports['beacon-p2p'], ordinal)}`
  const run = chain.run ?? [chain.client]
  const runBeacon = beacon.run ?? [beacon.client]
  const argsOf = ({ args, announce }: ClientCommand) =>
    addresses ? [...args, ...announce(variable(addressVariable))] : args
  const programs = [
    [
      'first',
      'sh',
      '-c',
      scriptText('prepare-node'),
      name,
      data,
      `${data}/task`,
      `${data}/task.result`,
      ...run,
      ...execution.prune,
    ],
    ...(execution.init ? [['first', ...run, ...execution.init]] : []),
    [...run, ...argsOf(execution)],
    [...runBeacon, ...argsOf(consensus)],
    ...(isPrivate && beacon.client === 'lodestar' ? [['node', ...joinPeers(eachNode(beaconOf))]] : []),
  ]
  return {
    ...processSet({
      name,
      component: { ...chain, image: 'bash', env: { ...chain.env, ...beacon.env } },
      args: ['-c', scriptText('run-node'), name, ...programs.flatMap((words) => ['::', ...words]).slice(1)],
      config: {},
      replicas,
      ports,
      environment: (ordinal) => ({ [ordinalVariable]: String(ordinal), [addressVariable]: addresses?.[ordinal] ?? '' }),
      directory: chain.directory,
    }),
    stopGraceMs: chain.pod.drainSeconds * 1_000,
  }
}
