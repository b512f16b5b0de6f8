import { addressSchema, tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'
import { ethereumFields } from './ethereum.ts'
import { placementFields } from './settings/placement.ts'
import { secretSourceSchema } from './settings/secret.ts'
import { imageSchema, localFields, resourcesDefault, storageSchema, workloadFields } from './settings/workload.ts'

const publicKeySchema = z
  .string()
  .regex(/^0x[0-9a-f]{96}$/, 'expected the public key of a validator: 0x and 96 hex digits in lower case')

/** The highest epoch or slot that a key has signed, or -1 for none. */
const markSchema = z.int().min(-1)
const importedHistorySchema = z.strictObject({
  genesisRoot: z
    .string()
    .regex(/^0x[0-9a-f]{64}$/)
    .describe('Genesis validators root of its network'),
  lastSigned: z
    .record(publicKeySchema, z.strictObject({ sourceEpoch: markSchema, targetEpoch: markSchema, slot: markSchema }))
    .describe('Highest epochs and slot that each public key has signed; -1 for none'),
})

export const validatorSchema = z
  .strictObject({
    kind: z.literal('validator').describe('Signs for validators of Ethereum: one process for each set of keys'),
    ...placementFields('core'),
    client: z.enum(['lodestar', 'lighthouse', 'prysm', 'teku']),
    image: imageSchema.describe('Defaults to a recent version of the client'),
    replicas: z.literal(1, 'expected 1: keys that sign in two places are punished').default(1),
    ...localFields,
    args: z.array(z.string()).default([]).describe('Further arguments; they take precedence'),
    node: z.string().optional().describe('Chain whose consensus clients it asks'),
    beaconNodes: z
      .array(
        z
          .url({ protocol: /^https?$/ })
          .refine((url) => !URL.parse(url)?.password, 'expected no password: plans show this address'),
      )
      .min(1)
      .optional()
      .describe('Beacon APIs that Windlass does not run; they are the fallback for `node`, or replace it'),
    network: ethereumFields.network.describe('Without `node`: its network, as a chain names it'),
    publicKeys: z
      .array(publicKeySchema)
      .max(1000)
      .default([])
      .describe('Public keys that it signs with; by default those of all keystores in the folder of `keys`'),
    keystoreFiles: z
      .record(publicKeySchema, z.string())
      .optional()
      .describe('Name of the keystore of each public key; it is found in a folder, and is otherwise PUBLIC_KEY.json'),
    remoteSigner: z.url().optional().describe('Signer that has the private keys, such as Web3Signer'),
    keys: secretSourceSchema
      .optional()
      .describe('Instead of a signer: keystores; with `from: file`, the path of their folder'),
    password: secretSourceSchema.optional().describe('Password of the keystores'),
    slashingHistory: secretSourceSchema
      .optional()
      .describe('What the keystores signed elsewhere (EIP-3076); added to its history before each start'),
    importedHistory: importedHistorySchema
      .optional()
      .describe('Set by a deploy from the EIP-3076 files beside the keystores'),
    signing: z
      .boolean()
      .default(true)
      .describe('false stops it and exports its history, so that its keystores can move'),
    newHistoryUntil: z.iso
      .datetime()
      .optional()
      .describe('Until this time it may start with an empty volume; by default two hours after its first deploy'),
    dutySeconds: z
      .int()
      .min(0)
      .max(86_400)
      .optional()
      .describe('Longest time that a release waits for an attestation, by default 360; mainnet needs 2700'),
    feeRecipient: addressSchema.describe('Address that receives the fees of proposed blocks'),
    ports: z.strictObject({ metrics: tcpPortSchema.default(5064) }).prefault({}),
    ...workloadFields,
    resources: resourcesDefault({ cpu: '100m', memory: '512Mi' }, { cpu: '1', memory: '2Gi' }),
    storage: storageSchema.prefault({ size: '5Gi' }).describe('Volume with the history that prevents slashing'),
  })
  .superRefine((validator, context) => {
    const refuse = (key: string, message: string) => context.addIssue({ code: 'custom', path: [key], message })
    const { client, remoteSigner, keys, password, slashingHistory, signing } = validator
    const { node, beaconNodes, network, publicKeys, keystoreFiles, importedHistory } = validator
    if (node === undefined && beaconNodes === undefined)
      refuse('node', 'is missing: a validator needs it, or `beaconNodes`')
    else if ((node === undefined) === (network === undefined))
      refuse('network', network ? 'is that of `node`: remove it' : 'is missing: a validator without `node` needs it')
    if (publicKeys.length === 0 && keys?.from !== 'file')
      refuse('publicKeys', 'is missing: only a folder of keystores tells its keys')
    if (remoteSigner !== undefined) {
      for (const [key, isSet] of Object.entries({
        keys,
        keystoreFiles,
        password,
        slashingHistory,
        importedHistory,
        signing: !signing,
      }))
        if (isSet) refuse(key, 'is for keystores: a remote signer has the keys and their history')
    } else if (client === 'prysm') refuse('remoteSigner', 'is missing: keystores need lodestar, lighthouse or teku')
    else if (keys === undefined) refuse('keys', 'is missing: a validator needs keystores or a `remoteSigner`')
    else if (keys.from === 'env' || keys.from === 'literal') refuse('keys', 'expected from: file, existing or external')
    else if (password === undefined) refuse('password', 'is missing')
  })
  .meta({ id: 'validator' })
