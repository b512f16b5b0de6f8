import { resolve } from 'node:path'
import { presetOf } from '@windlass/stack/custom-chain'
import { usageError } from '../command.ts'
import type { Chain } from '../library/verify.ts'
import { stackFiles } from './text-file.ts'

/** The options of `verify` that describe nodes. */
export interface NodeFlags {
  readonly node: readonly string[]
  readonly beacon?: readonly string[]
  readonly publicKeys?: string
  readonly facts?: string
  readonly auth?: string
  readonly reference?: readonly string[]
  readonly quorum?: Chain['quorum']
  readonly blockSeconds?: number
  readonly maxLagBlocks?: number
  readonly minPeers?: number
  readonly observeBlocks?: number
  readonly remoteSigner?: boolean
}

/** Reads the options of `verify` that describe nodes. No error quotes an address, which may hold a key. */
export async function chainOfFlags(flags: NodeFlags, directory: string): Promise<Chain> {
  const { quorum, blockSeconds, maxLagBlocks, minPeers, observeBlocks, remoteSigner } = flags
  return {
    quorum,
    blockSeconds,
    maxLagBlocks,
    minPeers,
    observeBlocks,
    remoteSigner,
    facts: await factsOf(flags.facts ?? (flags.beacon && 'evm'), directory),
    nodes: nodesOf(flags, directory),
    auth: flags.auth && located(flags.auth, directory),
    reference: flags.reference?.map((address) => located(address, directory)),
    publicKeys: flags.publicKeys?.trim().split(/[\s,]+/),
  }
}

function located(address: string, directory: string): string {
  return address.replace(/^file:(.+)/, (_, path: string) => `file:${resolve(directory, path)}`)
}

function nodesOf({ node, beacon = [] }: NodeFlags, directory: string): Chain['nodes'] {
  const nodes = new Map<string, Record<string, string>>()
  const add = (flag: string, text: string, usualPort: string) => {
    const [, name, port = usualPort, address = ''] = /^([\w.-]+)(?::([\w-]+))?=(.*)$/.exec(text) ?? []
    if (name === undefined)
      throw usageError(`${flag} takes NAME=ADDRESS.`, `Write ${flag} a=http://a.example.org:8545.`)
    if (nodes.get(name)?.[port]) throw usageError(`${flag} names ${name} twice.`, 'Give each node a name of its own.')
    if (port !== 'rpc' && !nodes.has(name))
      throw usageError(`${flag} names ${name}, which is no node.`, `Pass --node ${name}=ADDRESS first.`)
    nodes.set(name, { ...nodes.get(name), [port]: located(address, directory) })
  }
  for (const text of node) add('--node', text, 'rpc')
  for (const text of beacon) add('--beacon', text, 'beacon')
  return Object.fromEntries(nodes)
}

async function factsOf(name: string | undefined, directory: string): Promise<Chain['facts']> {
  const hint = 'Pass --facts evm, bitcoin or cometbft, or a YAML file with your own requests.'
  if (name === undefined) throw usageError('--node needs --facts, which says how to ask a node.', hint)
  if (presetOf(name)) return { preset: name }
  const text = await stackFiles.readFile(resolve(directory, name), {}).catch(() => {
    throw usageError(`--facts ${name} is neither a preset nor a readable file.`, hint)
  })
  const document = (await import('yaml')).parseDocument(text)
  const [error] = document.errors
  if (error) throw usageError(`${name}: ${error.message.split('\n', 1)[0]}`, 'Correct the YAML of that file.')
  const content = document.toJS()
  const facts = content?.facts ?? content
  return typeof facts === 'string' ? { preset: facts } : { ...facts }
}
