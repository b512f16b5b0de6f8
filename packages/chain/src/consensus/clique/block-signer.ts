import { createDecipheriv, scryptSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import type { Block } from '@ethereumjs/block'
import type { TypedTransaction } from '@ethereumjs/tx'
import { concatBytes, equalsBytes, hexToBytes, privateToAddress } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import { jsonIn } from '@windlass/interfaces/json-text'
import secp256k1 from 'secp256k1'
import { z } from 'zod'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { assemblyTimer } from '../assembly-time.ts'
import type { CliqueEngine } from '../clique-engine.ts'
import type { ProducerOptions, ProductionOptions, StartProducer } from '../engine.ts'
import { baseFeeAfter, isInFuture, withHeaderFields } from '../header-fields.ts'
import { cliqueSealHash, sealBytes } from './header-fields.ts'
import { isInTurn, signerLimit, signingProblem } from './snapshot.ts'

/**
 * Returns the function that lets a node sign blocks; `undefined` if it has no key.
 *
 * Throws `CHAIN_SIGNER_KEY_INVALID` if its key cannot be used.
 */
export async function startSigning(engine: CliqueEngine, options: ProducerOptions): Promise<StartProducer | undefined> {
  const { ledger, logger, signerKeyFile, signerPasswordFile } = options
  if (signerKeyFile === undefined) {
    logger.info('this node signs no blocks, because signerKeyFile is not set: it follows the signers')
    return undefined
  }
  const key = await readSignerKey(signerKeyFile, signerPasswordFile)
  const { signers } = await engine.snapshotAfter(ledger.head.header, ledger.blockByHash)
  const signer = bytesToHex(key.address)
  if (!signers.includes(signer))
    logger.warn({ signer, signers }, 'this account may not sign blocks until more than half of the signers vote for it')
  const onOverdue = (signers: readonly string[]) =>
    logger.warn({ height: Number(ledger.head.header.number), signers }, 'no new block: one of these signers must run')
  const start = (signal: AbortSignal) => ({
    hashes: 0,
    stopped: signBlocks({ ...options, engine, key, onOverdue, signal }),
  })
  return Object.assign(start, { signer })
}

interface BlockSignerOptions extends ProductionOptions {
  readonly engine: CliqueEngine
  readonly key: SignerKey
  /** Called when the next block is overdue and only other signers may sign it, with their addresses. */
  readonly onOverdue?: (signers: readonly string[]) => void
}

/**
 * Maximum delay per allowed signer for blocks that are signed out of turn, so that few signers sign at the same time.
 */
const wiggleMs = 500
const pollMs = 50
/** A block is overdue after this many periods, but not before the minimum. */
const overduePeriods = 10
const minOverdueMs = 30_000

/** Signs blocks of a Clique chain whenever the signer is allowed to, until `signal` aborts. */
export async function signBlocks(options: BlockSignerOptions): Promise<void> {
  const { signal } = options
  while (!signal.aborted) {
    const parent = options.ledger.head
    if (await waitForTurn(options, parent)) await signOn(options, parent)
    else await untilHeadChanges(options, parent)
  }
}

/**
 * Waits until the signer should sign the next block. Returns false if it may not sign it, or if the head has changed.
 */
async function waitForTurn(options: BlockSignerOptions, parent: Block): Promise<boolean> {
  const { ledger, engine, key, clock, signal } = options
  const snapshot = await engine.snapshotAfter(parent.header, ledger.blockByHash)
  const signer = bytesToHex(key.address)
  const number = Number(parent.header.number) + 1
  if (signingProblem(snapshot, signer, number)) return false
  const periodMs = Math.max(1, engine.periodSeconds) * 1000
  const parentMs = isInFuture(parent.header, clock()) ? clock() : Number(parent.header.timestamp) * 1000
  const dueMs = parentMs + periodMs
  const signAtMs = isInTurn(snapshot, signer, number)
    ? dueMs
    : Math.max(dueMs, clock()) + wiggleMs * (1 + Math.random() * signerLimit(snapshot))
  // With a period of 0, a block is produced only for transactions.
  const hasWork = (): boolean => engine.periodSeconds > 0 || nextTransactions(options, parent).length > 0
  while (!signal.aborted && equalsBytes(ledger.head.hash(), parent.hash())) {
    if (clock() >= signAtMs && hasWork()) return true
    await delay(pollMs)
  }
  return false
}

function nextTransactions({ engine, pool }: BlockSignerOptions, { header }: Block): readonly TypedTransaction[] {
  const baseFeePerGas = baseFeeAfter(header, header.common) ?? 0n
  return pool.select({ gasLimit: engine.nextGasLimit(header), baseFeePerGas })
}

async function signOn(options: BlockSignerOptions, parent: Block): Promise<void> {
  const { ledger, engine, key, onBlock, clock } = options
  const { block } = await ledger.assemble({
    parent,
    coinbase: key.address,
    timestampSeconds: BigInt(Math.floor(clock() / 1000)),
    transactions: nextTransactions(options, parent),
    shouldStop: assemblyTimer(Math.max(1, engine.periodSeconds)),
  })
  if (engine.periodSeconds === 0 && block.transactions.length === 0) return delay(pollMs)
  const signed = withSeal(block, key.sign(cliqueSealHash(block.header)))
  const result = await ledger.importBlock({ block: signed, source: 'mined' })
  if (result.state === 'imported') onBlock(signed)
  else await delay(pollMs)
}

/** Returns the block with the signature at the end of its extra data. */
export function withSeal(block: Block, seal: Uint8Array): Block {
  return withHeaderFields(block, { extraData: concatBytes(block.header.extraData.subarray(0, -sealBytes), seal) })
}

async function untilHeadChanges(options: BlockSignerOptions, head: Block): Promise<void> {
  const { ledger, engine, clock, signal, onOverdue } = options
  const overdueAtMs = clock() + Math.max(minOverdueMs, overduePeriods * engine.periodSeconds * 1000)
  // With a period of 0, signers wait for transactions.
  let isReported = engine.periodSeconds === 0
  while (!signal.aborted && equalsBytes(ledger.head.hash(), head.hash())) {
    if (!isReported && clock() > overdueAtMs) {
      isReported = true
      const snapshot = await engine.snapshotAfter(head.header, ledger.blockByHash)
      const number = Number(head.header.number) + 1
      onOverdue?.(snapshot.signers.filter((signer) => !signingProblem(snapshot, signer, number)))
    }
    await delay(pollMs)
  }
}

/** Key that a node signs blocks with. */
export interface SignerKey {
  readonly address: Uint8Array
  /** Signs a hash. Returns r, s and the recovery bit. */
  sign(hash: Uint8Array): Uint8Array
}

const hex = z.string().regex(/^([0-9a-f]{2})+$/i)
/** A key file of go-ethereum (Web3 Secret Storage, version 3). */
const keystoreSchema = z.object({
  version: z.literal(3),
  crypto: z.object({
    cipher: z.literal('aes-128-ctr'),
    cipherparams: z.object({ iv: hex }),
    ciphertext: hex,
    kdf: z.literal('scrypt'),
    kdfparams: z.object({
      dklen: z.literal(32),
      n: z
        .int()
        .min(2)
        .max(2 ** 20),
      r: z.int().min(1).max(32),
      p: z.int().min(1).max(16),
      salt: hex,
    }),
    mac: hex,
  }),
})

/** Reads a key file: 64 hex digits, or a go-ethereum keystore file, which needs the file with its password. */
export async function readSignerKey(file: string, passwordFile?: string): Promise<SignerKey> {
  const text = (await read(file)).trim()
  const privateKey = /^(0x)?[0-9a-f]{64}$/i.test(text)
    ? hexToBytes(`0x${text.slice(-64)}`)
    : decrypt(text, file, passwordFile && (await read(passwordFile)).replace(/\r?\n$/, ''))
  if (!secp256k1.privateKeyVerify(privateKey)) throw invalid(file, 'it contains no valid private key')
  return {
    address: privateToAddress(privateKey),
    sign(hash) {
      const { signature, recid } = secp256k1.ecdsaSign(hash, privateKey)
      return concatBytes(signature, Uint8Array.of(recid))
    },
  }
}

function decrypt(text: string, file: string, password: string | undefined): Uint8Array {
  const parsed = keystoreSchema.safeParse(jsonIn(text))
  if (!parsed.success) throw invalid(file, 'it is neither 64 hex digits nor a keystore file with scrypt')
  if (password === undefined) throw invalid(file, 'it is encrypted and needs a password file')
  const { cipherparams, ciphertext, kdfparams, mac } = parsed.data.crypto
  const { n, r, p, dklen, salt } = kdfparams
  const key = scryptSync(password, Buffer.from(salt, 'hex'), dklen, { N: n, r, p, maxmem: 256 * n * r })
  const encrypted = Buffer.from(ciphertext, 'hex')
  if (!equalsBytes(keccak256(concatBytes(key.subarray(16), encrypted)), Buffer.from(mac, 'hex')))
    throw invalid(file, 'the password is wrong')
  const decipher = createDecipheriv('aes-128-ctr', key.subarray(0, 16), Buffer.from(cipherparams.iv, 'hex'))
  return Uint8Array.from(Buffer.concat([decipher.update(encrypted), decipher.final()]))
}

async function read(file: string): Promise<string> {
  try {
    return await readFile(file, 'utf8')
  } catch (cause) {
    throw invalid(file, 'it cannot be read', cause)
  }
}

function invalid(file: string, problem: string, cause?: unknown): CodedError {
  return new CodedError('CHAIN_SIGNER_KEY_INVALID', `the signer key ${file} cannot be used: ${problem}`, {
    hint: 'Specify a file with the private key of a signer, or its keystore file and password file.',
    cause,
  })
}
