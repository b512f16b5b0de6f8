import { createHash, pbkdf2, type ScryptOptions, scrypt } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { mayFail } from '@windlass/errors/may-fail'
import type { CommandSecret } from '@windlass/interfaces/gate-spec'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { SafetyAnswer } from '@windlass/interfaces/safety-answer'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'

/** Tries passwords on the keystores of this host. */
export function keystoreChecker(environment: NodeJS.ProcessEnv): NonNullable<Target['isWrongPassword']> {
  return async (path, source) => {
    const password = await readPassword(source, environment)
    if (password === undefined) return { state: 'unknown', reason: 'it cannot be read on this machine' }
    const text = await readFile(path, 'utf8').catch(mayFail())
    return text === undefined
      ? { state: 'unknown', reason: 'a keystore cannot be read' }
      : failsChecksum(text, password)
  }
}

async function readPassword(source: CommandSecret, environment: NodeJS.ProcessEnv): Promise<string | undefined> {
  if (source.from === 'literal') return source.value
  if (source.from === 'env') return environment[source.variable] || undefined
  return await readFile(source.path, 'utf8').catch(mayFail())
}

const bytesSchema = z.hex().transform((hex) => Buffer.from(hex, 'hex'))
const derivationSchema = z.discriminatedUnion('function', [
  z.object({
    function: z.literal('scrypt'),
    params: z.object({ salt: bytesSchema, n: z.int(), r: z.int(), p: z.int() }),
  }),
  z.object({
    function: z.literal('pbkdf2'),
    params: z.object({ salt: bytesSchema, c: z.int(), prf: z.literal('hmac-sha256') }),
  }),
])
const keystoreSchema = z.object({
  crypto: z.object({
    kdf: derivationSchema,
    checksum: z.object({ function: z.literal('sha256'), message: bytesSchema }),
    cipher: z.object({ message: bytesSchema }),
  }),
})

/** Compares the checksum of EIP-2335, which decrypts no key. The client judges a keystore in any other format. */
async function failsChecksum(text: string, password: string): Promise<SafetyAnswer> {
  const keystore = keystoreSchema.safeParse(jsonIn(text)).data
  if (keystore === undefined) return { state: 'unknown', reason: 'a keystore is not in the format of EIP-2335' }
  const { kdf, checksum, cipher } = keystore.crypto
  const normalized = password.normalize('NFKD').replaceAll(/\p{Cc}/gu, '')
  // A client may trim the file, or read only its first line, so these readings pass too.
  for (const reading of new Set([normalized, normalized.trim(), password.replace(/[\r\n].*/s, '')])) {
    const key = await deriveKey(reading, kdf).catch(mayFail())
    if (key === undefined) return { state: 'unknown', reason: 'the key derivation of a keystore is not supported' }
    const digest = createHash('sha256').update(key.subarray(16)).update(cipher.message).digest()
    if (digest.equals(checksum.message)) return { state: 'no' }
  }
  return { state: 'yes' }
}

const keyBytes = 32
const mostMemoryBytes = 2 ** 29

function deriveKey(password: string, kdf: z.infer<typeof derivationSchema>): Promise<Buffer> {
  if (kdf.function === 'pbkdf2') return promisify(pbkdf2)(password, kdf.params.salt, kdf.params.c, keyBytes, 'sha256')
  const { salt, n: cost, r: blockSize, p: parallelization } = kdf.params
  const options = { cost, blockSize, parallelization, maxmem: mostMemoryBytes }
  return promisify<string, Buffer, number, ScryptOptions, Buffer>(scrypt)(password, salt, keyBytes, options)
}
