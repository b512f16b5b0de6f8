import {
  Account,
  Address,
  bytesToUnprefixedHex,
  hexToBytes,
  type PrefixedHexString,
  toChecksumAddress,
} from '@ethereumjs/util'
import type { VM } from '@ethereumjs/vm'
import { z } from 'zod'
import type { Environment } from '../../evm/context.ts'
import { Turn } from '../../turn-time.ts'
import {
  addressBytesSchema,
  addressTextSchema,
  dataSchema,
  goTypes,
  hashBytesSchema,
  lowerPrefix,
  quantitySchema,
  slotsSchema,
  uint64Schema,
  upperCaseField,
  wrongType,
} from '../json/json-schema.ts'
import { serverError } from '../server/rpc-method.ts'

export const withdrawalSchema = z.object({
  index: uint64Schema,
  validatorIndex: uint64Schema,
  address: addressBytesSchema,
  amount: uint64Schema,
})

const goType = 'override.BlockOverrides'

/** Overrides of a simulated block, without other fields. */
export const strictBlockOverridesSchema = z.strictObject(
  {
    number: quantitySchema.nullish(),
    difficulty: quantitySchema.nullish(),
    time: uint64Schema.nullish(),
    gasLimit: uint64Schema.nullish(),
    feeRecipient: addressBytesSchema.nullish(),
    prevRandao: hashBytesSchema.nullish(),
    baseFeePerGas: quantitySchema.nullish(),
    blobBaseFee: quantitySchema.nullish(),
    beaconRoot: hashBytesSchema.nullish(),
    withdrawals: z.array(withdrawalSchema, { error: wrongType('types.Withdrawals') }).nullish(),
  },
  {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? `unknown field "${issue.keys[0]}" in block override`
        : wrongType(goType)(issue),
  },
)

export type BlockOverrides = z.output<typeof strictBlockOverridesSchema>

/** Overrides of the block that a call runs in. `coinbase`, `random` and `baseFee` are aliases from other clients. */
export const blockOverridesSchema = z
  .object(
    {
      ...strictBlockOverridesSchema.shape,
      coinbase: addressBytesSchema.nullish(),
      random: hashBytesSchema.nullish(),
      baseFee: quantitySchema.nullish(),
    },
    { error: wrongType(goType) },
  )
  .transform(
    ({ coinbase, random, baseFee, ...overrides }): BlockOverrides => ({
      ...overrides,
      feeRecipient: overrides.feeRecipient ?? coinbase,
      prevRandao: overrides.prevRandao ?? random,
      baseFeePerGas: overrides.baseFeePerGas ?? baseFee,
    }),
  )
  .register(goTypes, {
    name: goType,
    fieldName: (path) => ['BlockOverrides', ...path.map(upperCaseField)].join('.'),
  })

/** Applies the overrides of a single call to `environment`. */
export function overrideEnvironment(environment: Environment, overrides: BlockOverrides): Environment {
  if (overrides.beaconRoot != null)
    throw serverError('block override "beaconRoot" is not supported for this RPC method')
  if (overrides.withdrawals != null)
    throw serverError('block override "withdrawals" is not supported for this RPC method')
  const { number, difficulty, time, gasLimit, feeRecipient, prevRandao, baseFeePerGas, blobBaseFee } = overrides
  return {
    ...environment,
    number: number ?? environment.number,
    difficulty: difficulty ?? environment.difficulty,
    timestamp: time ?? environment.timestamp,
    gasLimit: gasLimit ?? environment.gasLimit,
    coinbase: feeRecipient ? new Address(feeRecipient) : environment.coinbase,
    prevRandao: prevRandao ?? environment.prevRandao,
    baseFeePerGas: baseFeePerGas ?? environment.baseFeePerGas,
    getBlobGasPrice: () => blobBaseFee ?? environment.getBlobGasPrice(),
  } as Environment
}

const accountSchema = z.object(
  {
    balance: quantitySchema.nullish(),
    nonce: uint64Schema.nullish(),
    code: dataSchema.nullish(),
    state: slotsSchema.nullish(),
    stateDiff: slotsSchema.nullish(),
    movePrecompileToAddress: addressBytesSchema.nullish(),
  },
  { error: wrongType('override.OverrideAccount') },
)

/** Checking more accounts would hold up other calls for over 100 ms. */
const maxAccounts = 10_000

const overridesOf = (account: typeof accountSchema, goType: string) =>
  z.preprocess(
    (accounts, context) => {
      if (typeof accounts === 'object' && Object.keys(accounts ?? {}).length > maxAccounts)
        context.addIssue(`more than ${maxAccounts} accounts in a state override`)
      return accounts
    },
    z.record(
      addressTextSchema,
      account.nullable().transform((fields) => fields ?? {}),
      { error: wrongType(goType) },
    ),
  )

const stateGoType = 'override.StateOverride'

/** Overrides of accounts by address. `state` replaces the whole storage, `stateDiff` single slots. */
export const stateOverridesSchema = overridesOf(accountSchema, stateGoType).register(goTypes, {
  name: stateGoType,
  fieldName: ([_address, field]) => field && `OverrideAccount.${field}`,
})

/** The same overrides without other fields, which only simulations refuse. */
export const strictStateOverridesSchema = overridesOf(
  z.strictObject(accountSchema.shape, {
    error: (issue) =>
      issue.code === 'unrecognized_keys'
        ? `unknown field "${issue.keys[0]}" in state override for ${toChecksumAddress(String(issue.path?.at(-1)))}`
        : wrongType('override.OverrideAccount')(issue),
  }),
  'map[common.Address]json.RawMessage',
)

/** Longer code could run for too long without a jump, where calls yield to other work. */
const maxCodeBytes = 256 * 2 ** 10

export type StateOverrides = z.output<typeof stateOverridesSchema>
type AccountOverride = StateOverrides[string]

/** Applies overrides to the accounts and precompiled contracts of `vm`. */
export async function applyStateOverrides(vm: VM, overrides: StateOverrides): Promise<void> {
  movePrecompiles(vm, overrides)
  const turn = new Turn()
  for (const [hex, override] of Object.entries(overrides)) {
    const address = new Address(hexToBytes(hex as PrefixedHexString))
    if (override.state != null && override.stateDiff != null)
      throw serverError(`account ${toChecksumAddress(hex)} has both 'state' and 'stateDiff'`)
    await overrideAccount(vm, address, override, turn)
    if (turn.isOver) await turn.next()
  }
}

/** Moves precompiled contracts to their new addresses, and disables those with any other override. */
function movePrecompiles({ evm: { precompiles } }: VM, overrides: StateOverrides): void {
  const overridden = new Map(Object.entries(overrides).map(([hex, override]) => [hex.slice(2).toLowerCase(), override]))
  const originals = new Map(precompiles)
  for (const [address, { movePrecompileToAddress }] of overridden) {
    const precompile = originals.get(address)
    if (movePrecompileToAddress != null) {
      const target = bytesToUnprefixedHex(movePrecompileToAddress)
      if (precompile === undefined) throw serverError(`account ${checksum(address)} is not a precompile`)
      if (overridden.has(target)) throw serverError(`account ${checksum(target)} is already overridden`)
      precompiles.set(target, precompile)
    }
    if (precompile !== undefined) precompiles.delete(address)
  }
}

async function overrideAccount({ stateManager: state }: VM, address: Address, override: AccountOverride, turn: Turn) {
  const { balance, nonce, code, state: storage, stateDiff } = override
  if (nonce != null || balance != null || storage != null || stateDiff != null) {
    const account = (await state.getAccount(address)) ?? new Account()
    account.nonce = nonce ?? account.nonce
    account.balance = balance ?? account.balance
    await state.putAccount(address, account)
  }
  if (code != null && code.length > maxCodeBytes)
    throw serverError(`the code in an override may have ${maxCodeBytes} bytes`)
  if (code != null) await state.putCode(address, code)
  if (storage != null) await state.clearStorage(address)
  for (const [slot, value] of Object.entries(storage ?? stateDiff ?? {})) {
    await state.putStorage(address, hexToBytes(lowerPrefix(slot)), hexToBytes(lowerPrefix(value)))
    if (turn.isOver) await turn.next()
  }
}

function checksum(unprefixed: string): string {
  return toChecksumAddress(`0x${unprefixed}`)
}
