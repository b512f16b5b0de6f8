import { z } from 'zod'

const numberExpected = 'expected a number, as hex digits or decimal'
/** An empty text is 0, as in go-ethereum. */
const quantity = z
  .union([z.int().min(0), z.string().regex(/^(0x[0-9a-f]+|[0-9]*)$/i, numberExpected)], {
    error: ({ input }) => {
      if (input === undefined) return 'is missing'
      return Number.isInteger(input) && Number(input) > 0 ? 'must be in quotes, because it is too long' : numberExpected
    },
  })
  .transform((value) => BigInt(value))
const smallQuantity = quantity.refine((value) => value < 2n ** 53n, 'is too large').transform(Number)
const missingSection = {
  error: ({ input }: { readonly input: unknown }) => (input === undefined ? 'is missing' : 'expected an object'),
}
/** Hex digits of any length, with or without the prefix. */
const bytes = z
  .string()
  .regex(/^(0x)?([0-9a-f]{2})*$/i, 'expected hex digits')
  .transform((hex) => Uint8Array.from(Buffer.from(hex.replace(/^0x/i, ''), 'hex')))
const hexBytes = (length: number) =>
  bytes.refine((value) => value.length === length, `expected ${length} bytes in hex digits`)
/** A word of contract storage; leading zeros may be left out. */
const word = z
  .string()
  .regex(/^(0x)?[0-9a-f]{0,64}$/i, 'expected at most 32 bytes in hex digits')
  .transform((hex) => Uint8Array.from(Buffer.from(hex.replace(/^0x/i, '').padStart(64, '0'), 'hex')))
const address = z
  .string()
  .regex(/^(0x)?[0-9a-f]{40}$/i, 'expected an address')
  .transform((hex): `0x${string}` => `0x${hex.replace(/^0x/i, '').toLowerCase()}`)
const fork = smallQuantity.optional()

/**
 * An object as go-ethereum reads it: the case of keys does not matter, and `null` means that a field is missing.
 */
function likeGo<Schema extends z.ZodObject>(schema: Schema) {
  const keys = new Map(Object.keys(schema.shape).map((key) => [key.toLowerCase(), key]))
  return z.preprocess((value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    const fields = Object.entries(value).filter(([, field]) => field !== null)
    return Object.fromEntries(fields.map(([key, field]) => [keys.get(key.toLowerCase()) ?? key, field]))
  }, schema)
}

const blobSchema = z.object({ target: z.int().min(0), max: z.int().min(1), baseFeeUpdateFraction: z.int().min(1) })

const defaultEpochBlocks = 30_000

const cliqueShape = {
  period: smallQuantity.default(0),
  epoch: smallQuantity.default(0).transform((blocks) => blocks || defaultEpochBlocks),
}

const cliqueSchema = likeGo(z.looseObject(cliqueShape))

/** Signers that operators agreed on, in place of those that were voted in: Besu's `transitions`, for Clique. */
const signerTransitionSchema = z.strictObject(
  {
    block: smallQuantity.refine((value) => value > 0, 'must be at least 1'),
    validators: z
      .array(address)
      .min(1, 'expected at least one signer')
      .refine((signers) => new Set(signers).size === signers.length, 'names a signer twice'),
  },
  {
    error: (issue) =>
      issue.code === 'unrecognized_keys' ? `only block and validators are supported, not ${issue.keys}` : undefined,
  },
)

const transitionsSchema = z.looseObject({
  clique: z
    .array(signerTransitionSchema)
    .refine((list) => new Set(list.map(({ block }) => block)).size === list.length, 'names a block twice')
    .optional(),
})

/** Forks are in the order in which a chain reaches them. */
const configShape = {
  chainId: smallQuantity.refine((value) => value > 0, 'must be at least 1'),
  homesteadBlock: fork,
  daoForkBlock: fork,
  daoForkSupport: z.boolean().optional(),
  eip150Block: fork,
  eip155Block: fork,
  eip158Block: fork,
  byzantiumBlock: fork,
  constantinopleBlock: fork,
  petersburgBlock: fork,
  istanbulBlock: fork,
  muirGlacierBlock: fork,
  berlinBlock: fork,
  londonBlock: fork,
  arrowGlacierBlock: fork,
  grayGlacierBlock: fork,
  mergeNetsplitBlock: fork,
  shanghaiTime: fork,
  cancunTime: fork,
  pragueTime: fork,
  osakaTime: fork,
  bpo1Time: fork,
  bpo2Time: fork,
  bpo3Time: fork,
  bpo4Time: fork,
  bpo5Time: fork,
  amsterdamTime: fork,
  clique: cliqueSchema.optional(),
  transitions: transitionsSchema.optional(),
  terminalTotalDifficulty: quantity.optional(),
  depositContractAddress: address.optional(),
  blobSchedule: z.record(z.string(), blobSchema).optional(),
}

const plainConfigSchema = z.looseObject(configShape, missingSection).superRefine((config, context) => {
  const refuse = (key: string, message: string) => context.addIssue({ code: 'custom', path: [key], message })
  for (const key of Object.keys(config))
    if (/(Block|Time)$/i.test(key) && !(key in configShape))
      refuse(key, 'this fork is not supported: remove it, or use a later version of Windlass')
  for (const forks of [/Block$/, /Time$/].map((kind) => Object.keys(configShape).filter((key) => kind.test(key))))
    for (const { key, previous } of forksOutOfOrder(config, forks))
      refuse(key, `must not be before ${previous}, ${config[previous]}`)
  if (config.eip155Block !== config.eip158Block && config.eip155Block !== undefined && config.eip158Block !== undefined)
    refuse('eip158Block', `must be eip155Block, ${config.eip155Block}: both belong to Spurious Dragon`)
  if (config.daoForkSupport && config.daoForkBlock !== undefined && config.daoForkBlock > 0)
    refuse('daoForkBlock', 'the state change of the DAO fork is not supported')
  if (config.transitions?.clique && !config.clique) refuse('transitions', 'clique needs the section config.clique')
})

const configSchema = likeGo(plainConfigSchema)

/** Returns the forks that start before one that must precede them. `forks` are in order. */
function forksOutOfOrder(config: Readonly<Record<string, unknown>>, forks: readonly string[]) {
  const scheduled = forks.filter((key) => config[key] !== undefined)
  return scheduled.flatMap((key, index) => {
    const previous = scheduled[index - 1]
    return previous !== undefined && Number(config[key]) < Number(config[previous]) ? [{ key, previous }] : []
  })
}

const accountSchema = likeGo(
  z.looseObject({
    balance: quantity.default(0n),
    nonce: quantity.default(0n),
    code: bytes.optional(),
    storage: z.record(z.string(), word).optional(),
  }),
)

/** The extra data of a Clique header: 32 arbitrary bytes, the signers (only at a checkpoint), and the seal. */
export const cliqueExtraBytes = { vanity: 32, address: 20, seal: 65 } as const

/**
 * Returns the Clique settings if signers produce the blocks. Some chains that have used proof of stake since genesis
 * contain such settings too.
 */
export function cliqueSettingsOf({ clique, terminalTotalDifficulty }: GenesisConfig): GenesisConfig['clique'] {
  return terminalTotalDifficulty === 0n ? undefined : clique
}

/** Whether a genesis file names the signers that its consensus needs, without whom there would be no first block. */
function hasSigners(genesis: { readonly config: GenesisConfig; readonly extraData: Uint8Array }): boolean {
  const { vanity, address, seal } = cliqueExtraBytes
  const signerBytes = genesis.extraData.length - vanity - seal
  return cliqueSettingsOf(genesis.config) === undefined || (signerBytes > 0 && signerBytes % address === 0)
}

/** Gas limit that go-ethereum gives a genesis block without one. */
const defaultGasLimit = 4_712_388n

const fileShape = {
  config: configSchema,
  number: quantity.refine((height) => height === 0n, 'must be 0').optional(),
  parentHash: hexBytes(32).optional(),
  nonce: quantity.default(0n),
  timestamp: quantity.default(0n),
  extraData: bytes.default(new Uint8Array()),
  gasLimit: quantity.transform((gas) => gas || defaultGasLimit),
  gasUsed: quantity.optional(),
  difficulty: quantity,
  mixHash: hexBytes(32).optional(),
  coinbase: address.optional(),
  baseFeePerGas: quantity.optional(),
  excessBlobGas: quantity.optional(),
  blobGasUsed: quantity.optional(),
  slotNumber: quantity.optional(),
  alloc: z.record(address, accountSchema, missingSection),
}

/** A `genesis.json` as go-ethereum and other clients write it. */
export const genesisFileSchema = likeGo(
  z.looseObject(fileShape, missingSection).refine(hasSigners, {
    path: ['extraData'],
    message: 'for Clique, expected 32 bytes, the addresses of the signers, and 65 zero bytes',
  }),
)

export type GenesisConfig = z.output<typeof configSchema>
export type GenesisFile = z.output<typeof genesisFileSchema>

/** The fields of a `genesis.json` that are needed outside the node. */
const genesisSummarySchema = likeGo(
  z.looseObject({ config: likeGo(z.looseObject({ chainId: configShape.chainId, clique: cliqueSchema.optional() })) }),
)

/** The problems that {@link genesisFileSchema} found, each with its place. */
export function genesisProblems({ issues }: z.ZodError) {
  return issues.map((issue) => ({
    path: issue.path.map(String),
    message: issue.code === 'invalid_key' ? (issue.issues[0]?.message ?? issue.message) : issue.message,
  }))
}

/** A `genesis.json` that is kept as it was written. */
export const genesisSchema = z.record(z.string(), z.unknown()).superRefine((genesis, context) => {
  const { error } = genesisFileSchema.safeParse(genesis)
  if (!error) return
  for (const { message, path } of genesisProblems(error)) context.addIssue({ code: 'custom', message, path: [...path] })
})

type GenesisJson = z.infer<typeof genesisSchema>

export function genesisChainId(genesis: GenesisJson): number {
  return genesisSummarySchema.parse(genesis).config.chainId
}

/** Seconds between blocks; `undefined` if no signers make them or the genesis is not valid. */
export function genesisPeriodSeconds(genesis: GenesisJson): number | undefined {
  return genesisSummarySchema.safeParse(genesis).data?.config.clique?.period
}

/** Returns the section `config` of a genesis; `undefined` if it is not valid. */
export function genesisConfigOf(genesis: GenesisJson): GenesisConfig | undefined {
  return likeGo(z.object({ config: configSchema })).safeParse(genesis).data?.config
}

/** The keys that a node reads, by the section that has them. */
export const genesisKeys: Readonly<Record<string, readonly string[]>> = {
  '': Object.keys(fileShape),
  config: Object.keys(configShape),
  'config.clique': Object.keys(cliqueShape),
  'config.transitions': Object.keys(transitionsSchema.shape),
}
