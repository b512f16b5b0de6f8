import { type ChainRequests, chainRequestsSchema, quorumRuleSchema } from '@windlass/interfaces/chain-requests'
import { z } from 'zod'
import { type ChainPreset, chainPresets, presetNames, presetsInWords } from './chain-presets.ts'
import { containerPathSchema } from './name.ts'
import { servingProgramFields } from './settings/container.ts'
import { ownFilesSchema } from './settings/own-files.ts'
import { secretSourceSchema } from './settings/secret.ts'
import { metricsSchema } from './settings/workload.ts'

type Fields = Readonly<Record<string, unknown>>

/** The fields of a value as it was written; none if it is no map. */
function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {}
}

const presetSchema = z.enum(presetNames)

/** Commands call the nodes themselves, so they cannot use the secrets of a cluster. */
const [fromVariable, fromFile, , , literal] = secretSourceSchema.options

const factsSchema = chainRequestsSchema
  .partial()
  .extend({
    preset: presetSchema.optional().describe('Requests to start from'),
    auth: z
      .discriminatedUnion('from', [fromVariable, fromFile, literal])
      .optional()
      .describe('Secret with USER:PASSWORD for Basic authentication, or with a bearer token'),
  })
  .meta({ id: 'facts' })

export const chainFactsSchema = z.union([presetSchema, factsSchema])

type Facts = z.infer<typeof chainFactsSchema>

const upgradeSchema = z
  .strictObject({
    height: z.int().min(2).describe('Height at which the old program stops'),
    image: z.string().min(1).optional().describe('Image from that height on'),
    run: z.array(z.string().min(1)).min(1).optional().describe('On a local target: program from that height on'),
    args: z.array(z.string()).optional().describe('Arguments from that height on, if they change'),
    resumeSeconds: z.int().min(1).max(86_400).default(120).describe('How long the first new block may take'),
  })
  .describe('Upgrade at a halt height: all nodes are replaced together, and never rolled back')

/** The fields that only a custom chain has: one whose nodes run any program, and are asked as `facts` describes. */
export const customChainFields = {
  facts: chainFactsSchema
    .optional()
    .describe(`With client: custom, how to ask a node: the preset ${presetsInWords}, or your own requests`),
  quorum: quorumRuleSchema.optional().describe('What the chain needs to make blocks; that of the preset, or majority'),
  blockSeconds: z
    .number()
    .min(0.1)
    .max(3600)
    .optional()
    .describe('Usual time between blocks; that of the preset, or 12'),
  upgrade: upgradeSchema.optional(),
  upgradedBy: z
    .string()
    .min(1)
    .optional()
    .describe('Tool that performs the upgrades of governance, such as Cosmovisor'),
  dataPath: containerPathSchema.optional().describe('Mount path of the volume of a custom chain; /data by default'),
  lastVote: z
    .string()
    .refine(
      (path) => containerPathSchema.safeParse(`/${path}`).success,
      'expected a path inside the data of a node, such as data/priv_validator_state.json',
    )
    .or(z.literal(false))
    .optional()
    .describe(
      'File with the last vote, in the data of a node, which does not start while it is missing or older; a new CometBFT signer needs it, or false',
    ),
  ownFiles: ownFilesSchema,
  metrics: metricsSchema.optional(),
  ...servingProgramFields,
  signs: z.boolean().optional().describe('Whether the nodes vote with a key; by default, they may'),
  remoteSigner: z.boolean().optional().describe('Whether the nodes share a remote signer, and so may report one key'),
}

export function presetOf(facts: unknown): ChainPreset | undefined {
  const name = presetSchema.safeParse(fieldsOf(facts)['preset'] ?? facts).data
  return name && chainPresets[name]
}

/** Whether the nodes of a chain with these `facts`, or with none, answer the JSON-RPC of Ethereum. */
export function speaksEthereum(facts: unknown): boolean {
  return facts === undefined || presetOf(facts) === chainPresets.evm
}

/** The requests of a preset, with those of the description instead of the ones of the same name. */
export function requestsOf(facts: Facts): ChainRequests {
  const { preset: _, auth: __, ...own } = typeof facts === 'string' ? { preset: facts } : facts
  return chainRequestsSchema.parse({ ...presetOf(facts)?.requests, ...own })
}

/** Ports that every chain has in its schema. Those that a custom chain lacks have the number of its `rpc`. */
const usualPorts = ['p2p', 'ws', 'metrics']

/** The ports that the nodes of a custom chain listen on, `rpc` first. */
export function customPorts({ rpc, ...others }: Readonly<Record<string, number>> & { readonly rpc: number }) {
  const own = Object.entries(others).filter(([name, port]) => port !== rpc || !usualPorts.includes(name))
  return { rpc, ...Object.fromEntries(own) } as Record<string, number>
}

/** The ports that a component listens on, by name. */
export function ownPorts(component: {
  readonly kind: string
  readonly client?: unknown
  readonly beacon?: unknown
  readonly ports?: object | undefined
}): Record<string, number> {
  const { client, beacon, ports = {} } = component
  return client !== 'custom' || beacon !== undefined || !('rpc' in ports)
    ? { ...ports }
    : customPorts(ports as { rpc: number })
}

/** With slower blocks, a replaced node passes once it has the same head as the others. */
export const slowBlockSeconds = 60

/** Defaults of a custom chain as written; undefined for any other component. */
export function customChainDefaults(written: Fields, isLocal: boolean): Fields | undefined {
  const { kind, facts, run, replicas } = written
  if (kind !== 'chain' || facts === undefined) return undefined
  const preset = presetOf(facts)
  const rpc = fieldsOf(written['ports'])['rpc'] ?? preset?.ports.rpc ?? chainPresets.evm.ports.rpc
  const blockSeconds = written['blockSeconds'] ?? preset?.blockSeconds ?? chainPresets.evm.blockSeconds
  const hasPeers = replicas !== 1 && (preset !== undefined || fieldsOf(facts)['peers'] !== undefined)
  return {
    image: isLocal && Array.isArray(run) ? run[0] : undefined,
    quorum: preset?.quorum ?? 'majority',
    blockSeconds,
    observeBlocks: Number(blockSeconds) >= slowBlockSeconds ? 0 : undefined,
    ports: { rpc, p2p: preset?.ports.p2p ?? rpc, ws: rpc, metrics: rpc },
    config: { readiness: { minPeers: hasPeers ? 1 : 0, maxLagBlocks: preset?.maxLagBlocks ?? 5 } },
    loadBalancers: { p2p: false },
    probes: {},
  }
}

type Refuse = (path: string | readonly string[], message: string) => void

/** Reports the fields of a custom chain on another one. */
export function refuseCustomFields(chain: Fields, refuse: Refuse): void {
  const needs = 'needs client: custom with `facts`'
  for (const key of Object.keys(customChainFields))
    if (key !== 'migrates' && chain[key] !== undefined) refuse(key, needs)
  for (const name of Object.keys(chain['ports'] ?? {}))
    if (name !== 'rpc' && !usualPorts.includes(name))
      refuse(['ports', name], `expected p2p, rpc, ws or metrics: another port ${needs}`)
}

/** Reports what a custom chain lacks, and what it does not understand. */
export function checkCustomChain(chain: Fields, refuse: Refuse): void {
  const { facts, ports, upgrade, run, loadBalancers } = chain
  const next = fieldsOf(upgrade)
  if (chain['client'] !== 'custom') refuse('facts', 'needs client: custom')
  for (const key of ['network', 'beacon', 'addresses'])
    if (chain[key] !== undefined) refuse(key, 'is for the clients of Ethereum, which need no `facts`')
  if (chain['autoscaling'] !== undefined) refuse('autoscaling', 'is not supported with `facts`: set `replicas`')
  if (chain['servicePrefix'] !== undefined)
    refuse('servicePrefix', 'is not supported with `facts`: such a chain has one Service')
  if (fieldsOf(loadBalancers)['rpc'] || fieldsOf(loadBalancers)['ws'])
    refuse('loadBalancers', 'is not supported with `facts`: use an ingress')
  if (upgrade !== undefined && next['image'] === undefined && next['run'] === undefined)
    refuse('upgrade', 'expected the new `image` or `run`')
  else if (next['run'] !== undefined && run === undefined)
    refuse(['upgrade', 'run'], 'needs `run` for the old program too')
  if (upgrade !== undefined && chain['upgradedBy'] !== undefined)
    refuse('upgradedBy', 'contradicts `upgrade`, which Windlass performs: remove one of them')
  const requests = checkFacts(facts, refuse)
  const names = Object.keys(customPorts(ports as { rpc: number }))
  for (const [key, request] of Object.entries(requests)) {
    const port = fieldsOf(request)['port']
    if (typeof port === 'string' && !names.includes(port))
      refuse(['facts', key, 'port'], `expected one of the ports: ${names.join(', ')}`)
  }
}

/** Reports the requests that `facts` lacks, and returns those that it has. */
export function checkFacts(facts: unknown, refuse: Refuse): Fields {
  const requests: Fields = { ...presetOf(facts)?.requests, ...fieldsOf(facts) }
  const needed = { head: true, hash: true, validators: 'power' in requests, power: 'validators' in requests }
  for (const [key, isNeeded] of Object.entries(needed))
    if (isNeeded && requests[key] === undefined) refuse(['facts', key], 'is missing')
  if ('signers' in requests && !(fieldsOf(requests['power'])['id'] && fieldsOf(requests['validators'])['id']))
    refuse(['facts', 'signers'], 'needs `power` and `validators`, each with an `id`')
  return requests
}
