import { calculateSigRecovery, setLengthLeft } from '@ethereumjs/util'
import type secp256k1 from 'secp256k1'

/** A variable, because the types of the package do not name this file. */
const compiledModule = 'secp256k1/bindings.js'
const compiled: typeof secp256k1 | undefined = await import(compiledModule).then(
  (module) => module.default,
  () => undefined,
)
/**
 * The package has compiled code for some platforms. On others, such as Linux on ARM, it uses JavaScript, which takes 25
 * times as long; WebAssembly takes less than 3 times as long.
 */
const webAssembly = compiled === undefined ? await loadWebAssembly() : undefined

async function loadWebAssembly() {
  const { instantiateSecp256k1 } = await import('@bitauth/libauth/build/lib/crypto/secp256k1.js')
  return instantiateSecp256k1()
}

/** Recovers the public key (64 bytes, without the prefix) of a signature over `messageHash`. Throws if it is invalid. */
export function recoverPublicKey(
  messageHash: Uint8Array,
  v: bigint,
  r: Uint8Array,
  s: Uint8Array,
  chainId?: bigint,
): Uint8Array {
  const signature = new Uint8Array(64)
  signature.set(setLengthLeft(r, 32), 0)
  signature.set(setLengthLeft(s, 32), 32)
  const recovery = Number(calculateSigRecovery(v, chainId))
  if (recovery !== 0 && recovery !== 1) throw new RangeError('the signature has an invalid v')
  const publicKey =
    compiled?.ecdsaRecover(signature, recovery, messageHash, false) ??
    webAssembly?.recoverPublicKeyUncompressed(signature, recovery, messageHash)
  if (!(publicKey instanceof Uint8Array)) throw new Error('the signature is invalid')
  return publicKey.subarray(1)
}
