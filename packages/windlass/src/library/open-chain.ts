import { externalNodes, type NamedNode } from '@windlass/facts/chain-spec'
import { systemClock } from '@windlass/facts/clock'
import type { ExternalChain } from '@windlass/facts/external-chain'
import { externalGate } from '@windlass/render/external-chain'
import { type ExternalChain as DescribedChain, externalChainSchema } from '@windlass/stack/external-chain'
import { schemaFindings } from '@windlass/stack/schema-findings'
import { usageError } from '../command.ts'
import { referenceCaller, urlOf } from '../target/call-reference.ts'
import { loginSource, secretOf, secretReader } from '../target/read-secret.ts'
import { refuseUnknownOptions } from './known-options.ts'

/** These fields of a chain are translated. All others have the form that they have in a stack file. */
interface Chain {
  readonly facts: string | object
  readonly nodes: Readonly<Record<string, string | Readonly<Record<string, string>>>>
  readonly auth?: string | undefined
  readonly reference?: string | readonly string[] | undefined
  readonly remoteSigner?: boolean | undefined
}

const addressForms = 'a URL with http:// or https://, env:VARIABLE or file:PATH'

/** Reads every address and the login once, so that a missing one is an error and not a silent node. */
export async function openChain(
  chain: Chain,
  options: { readonly environment?: NodeJS.ProcessEnv | undefined; readonly signal?: AbortSignal | undefined },
): Promise<ExternalChain> {
  refuseUnknownOptions(options, ['timeoutMs', 'onWait', 'baseline', 'environment', 'signal'])
  const { environment = process.env, signal = new AbortController().signal } = options
  const spec = externalGate(describedChain(chain))
  const readSecret = secretReader(environment)
  const addresses = (spec.external ?? []).flatMap((node) => Object.values(node.addresses))
  for (const address of addresses.concat(spec.reference ?? [])) await urlOf(address, environment)
  if (spec.custom?.auth) await readSecret(spec.custom.auth)
  const target: ExternalChain['target'] = {
    call: ({ port }) => Promise.reject(new Error(`it has no address for ${port}`)),
    callReference: referenceCaller(environment),
    readSecret,
  }
  return { target, clock: systemClock, signal, component: 'the chain', spec }
}

export function nodeNamed(name: string, { spec }: ExternalChain): NamedNode {
  const nodes = externalNodes(spec)
  const node = nodes.find((one) => one.name === name)
  if (node) return node
  throw usageError('That node is not among those of --node.', `Name one of ${nodes.map((one) => one.name).join(', ')}.`)
}

/** Returns what a stack file would describe with `client: external`. No error quotes an address, which may hold a key. */
function describedChain(chain: Chain): DescribedChain {
  const { auth: login, reference, ...settings } = chain
  const auth = login === undefined ? undefined : loginSource(login)
  const facts = typeof chain.facts === 'string' ? { preset: chain.facts } : chain.facts
  const written = {
    ...settings,
    kind: 'chain',
    client: 'external',
    nodes: Object.fromEntries(Object.entries(chain.nodes).map(([name, node]) => [name, portsOf(name, node)])),
    facts: auth ? { ...facts, auth } : facts,
    reference: reference && [reference].flat().map((address) => addressOf('--reference', address)),
    signs: chain.remoteSigner ? false : undefined,
  }
  const [problem] = schemaFindings(externalChainSchema, written, [])
  if (problem === undefined) return externalChainSchema.parse(written)
  const [key, ...rest] = problem.path
  const flag = key === 'nodes' ? 'node' : String(key).replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
  // The schema allows the keys of a stack file, which are not all options here.
  const allowed = problem.message === 'unknown key' && rest.length === 0 ? undefined : problem.allowed
  throw usageError(
    `${`--${flag} ${rest.join('.')}`.trim()}: ${problem.message}.`,
    allowed ? `Use one of: ${allowed.join(', ')}.` : '`windlass verify --help` lists the options.',
  )
}

function portsOf(name: string, node: Chain['nodes'][string]): object {
  const ports = Object.entries(typeof node === 'object' && node !== null ? node : { rpc: node })
  return Object.fromEntries(
    ports.map(([port, address]) => [port, addressOf(`${port === 'beacon' ? '--beacon' : '--node'} ${name}`, address)]),
  )
}

function addressOf(place: string, text: string): unknown {
  const address = /^https?:\/\//.test(text) && URL.canParse(text) ? text : secretOf(text)
  if (address === undefined) throw usageError(`${place} has no valid address.`, `Pass ${addressForms}.`)
  return address
}
