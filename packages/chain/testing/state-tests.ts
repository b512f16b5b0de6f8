/** Runs the `GeneralStateTests` of ethereum/tests through the executor of blocks. */
import { type Block, createBlock } from '@ethereumjs/block'
import { createLegacyTxFromRLP, createTxFromRLP, type TypedTransaction } from '@ethereumjs/tx'
import { Address, type PrefixedHexString as Hex, hexToBytes } from '@ethereumjs/util'
import { forkScheduleOf } from '../src/consensus/fork-schedule.ts'
import { bytesToHex, wordBytes } from '../src/crypto/bytes-to-hex.ts'
import { keccak256 } from '../src/crypto/keccak256.ts'
import { Ancestors } from '../src/ledger/ancestors.ts'
import { Executor } from '../src/ledger/executor.ts'
import { writeGenesisState } from '../src/ledger/open-ledger.ts'
import { Senders } from '../src/ledger/senders.ts'
import { StateDatabase } from '../src/ledger/state/state-database.ts'
import type { GenesisConfig } from '../src/schemas/genesis.ts'
import type { EvmImplementation } from '../src/schemas/node-config.ts'
import { encodeRlp } from '../src/trie/rlp.ts'

export interface StateTest {
  readonly env: Readonly<Record<string, Hex>>
  readonly pre: Readonly<Record<Hex, { balance: Hex; nonce: Hex; code: Hex; storage: Record<Hex, Hex> }>>
  /** The transactions of each fork, each with the state root and the hash of the logs after it. */
  readonly post: Readonly<Record<string, readonly { txbytes: Hex; hash: Hex; logs: Hex; expectException?: string }[]>>
}

const earlyForks = 'homestead eip150 eip155 eip158 byzantium constantinople petersburg istanbul berlin london'.split(
  ' ',
)

/** The configuration of a chain that begins with Cancun, without its id and its consensus. */
const cancunConfig = {
  ...Object.fromEntries(earlyForks.map((fork) => [`${fork}Block`, 0])),
  shanghaiTime: 0,
  cancunTime: 0,
}

const forks = await forkScheduleOf({ ...cancunConfig, chainId: 1, terminalTotalDifficulty: 0n } as GenesisConfig)
const common = forks.at({ number: 1n, timestamp: 1n, difficulty: 0n })

/** In the tests, the hash of a block is that of its number as text. */
class NumberedAncestors extends Ancestors {
  override async getBlock(number: number) {
    return { hash: () => keccak256(Buffer.from(String(number))) }
  }
}

/** Returns the result of each transaction for Cancun, in the form of its expectation. */
export async function runStateTest({ env, pre, post }: StateTest, evm: EvmImplementation) {
  const stored = new Map<string, Uint8Array>()
  const database = new StateDatabase((key) => stored.get(key))
  const senders = new Senders()
  const senderOf = (transaction: TypedTransaction) => senders.senderOf(transaction)
  const executor = new Executor({
    forks,
    database,
    senderOf,
    evm,
    ancestors: new NumberedAncestors(async () => undefined),
  })
  const stateRoot = await writeGenesisState(
    Object.entries(pre).map(([address, { balance, nonce, code, storage }]) => ({
      address: new Address(hexToBytes(address as Hex)),
      balance: BigInt(balance),
      nonce: BigInt(nonce),
      code: hexToBytes(code),
      storage: Object.entries(storage).map(([key, value]) => [wordBytes(BigInt(key)), hexToBytes(value)] as const),
    })),
    database,
    async (records) => {
      for (const [key, record] of records) stored.set(key, record)
    },
  )
  const parent = blockOf({ stateRoot })
  const block = blockOf({
    number: env['currentNumber'],
    coinbase: env['currentCoinbase'],
    timestamp: env['currentTimestamp'],
    gasLimit: env['currentGasLimit'],
    baseFeePerGas: env['currentBaseFee'],
    mixHash: env['currentRandom'],
    excessBlobGas: env['currentExcessBlobGas'],
  })
  const results = []
  for (const { txbytes } of post['Cancun'] ?? []) {
    const transactions = decoded(hexToBytes(txbytes))
    const outcome = await executor.execute({
      parent,
      block,
      transactions,
      author: block.header.coinbase,
      rewards: [],
      onInvalid: 'skip',
    })
    if (outcome.state === 'invalid') throw new Error(outcome.reason)
    const { stateRoot, receipts } = outcome.execution
    const logs = bytesToHex(keccak256(encodeRlp(receipts[0]?.logs ?? [])))
    results.push({ hash: bytesToHex(stateRoot), logs, isValid: receipts.length === 1 })
    executor.discard()
  }
  return results
}

function blockOf(header: object): Block {
  return createBlock({ header }, { common, skipConsensusFormatValidation: true })
}

/** Returns no transaction for a malformed one, which no block can contain. */
function decoded(bytes: Uint8Array): TypedTransaction[] {
  try {
    return [((bytes[0] ?? 0) >= 0xc0 ? createLegacyTxFromRLP : createTxFromRLP)(bytes, { common })]
  } catch {
    return []
  }
}
