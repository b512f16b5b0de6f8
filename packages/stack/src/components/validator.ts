import { addressSchema, tcpPortSchema } from '@windlass/contract/quantities'
import { z } from 'zod'
import { placementFields } from './placement.ts'
import { secretSourceSchema } from './secret.ts'
import { imageSchema, localFields, resourcesDefault, storageSchema, workloadFields } from './workload.ts'

const publicKeySchema = z
  .string()
  .regex(/^0x[0-9a-f]{96}$/, 'expected the public key of a validator: 0x and 96 hex digits in lower case')

export const validatorSchema = z
  .strictObject({
    kind: z.literal('validator').describe('Signs for validators of Ethereum: one process for each set of keys'),
    ...placementFields('core'),
    client: z.enum(['lodestar', 'lighthouse', 'prysm', 'teku']),
    image: imageSchema.describe('Defaults to a recent version of the client'),
    replicas: z.literal(1, 'expected 1: keys that sign in two places are punished').default(1),
    ...localFields,
    args: z.array(z.string()).default([]).describe('Further arguments; they take precedence'),
    node: z.string().describe('Chain whose consensus clients it asks'),
    publicKeys: z
      .array(publicKeySchema)
      .min(1)
      .max(1000)
      .describe('Public keys of its validators; a key that signs in two places is punished'),
    remoteSigner: z.url().optional().describe('Signer that has the private keys, such as Web3Signer'),
    keys: secretSourceSchema
      .optional()
      .describe('Instead of a signer: keystores, named PUBLIC_KEY.json; with `from: file`, the path of a directory'),
    password: secretSourceSchema.optional().describe('Password of the keystores'),
    slashingHistory: secretSourceSchema
      .optional()
      .describe('What the keystores signed elsewhere (EIP-3076); added to its history before each start'),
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
    if (remoteSigner !== undefined) {
      for (const [key, isSet] of Object.entries({ keys, password, slashingHistory, signing: !signing }))
        if (isSet) refuse(key, 'is for keystores: a remote signer has the keys and their history')
    } else if (client === 'prysm') refuse('remoteSigner', 'is missing: keystores need lodestar, lighthouse or teku')
    else if (keys === undefined) refuse('keys', 'is missing: a validator needs keystores or a `remoteSigner`')
    else if (keys.from === 'env' || keys.from === 'literal') refuse('keys', 'expected from: file, existing or external')
    else if (password === undefined) refuse('password', 'is missing')
  })
  .meta({ id: 'validator' })
