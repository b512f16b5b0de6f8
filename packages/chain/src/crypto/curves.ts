/**
 * The curves of the precompiled contracts, each loaded at its first use. mcl computes with valid points. Any other input
 * goes to the implementation of the EVM library, so that it fails as it does there.
 */
import { type EVMBLSInterface, type EVMBN254Interface, NobleBLS, RustBN254 } from '@ethereumjs/evm'
import type { EvmImplementation } from '../schemas/node-config.ts'
import { loadCurve } from './mcl-curve.ts'

type Loaders<Curve> = Readonly<Record<EvmImplementation, () => Promise<Curve>>>

function loadedOnce<Curve>(load: () => Promise<Curve>): () => Promise<Curve> {
  let loaded: Promise<Curve> | undefined
  return () => {
    loaded ??= load()
    return loaded
  }
}

/** The library returns nothing for invalid points, for which the EVM expects an error. */
const libraryBn254 = loadedOnce(async (): Promise<EVMBN254Interface> => {
  const { initRustBN } = await import('rustbn-wasm')
  const curve = new RustBN254(await initRustBN())
  const checked = (output: Uint8Array): Uint8Array => {
    if (output.length === 0) throw new RangeError('a point is not on the curve')
    return output
  }
  return {
    add: (input) => checked(curve.add(input)),
    mul: (input) => checked(curve.mul(input)),
    pairing: (input) => checked(curve.pairing(input)),
  }
})

const bn254Prime = '30644e72e131a029b85045b68181585d97816a916871ca8d3c208c16d87cfd47'
/** A point and its factor; the library pads them to the length of two points. */
const bn254TermBytes = 96

export const loadBn254: Loaders<EVMBN254Interface> = {
  ethereumjs: libraryBn254,
  windlass: loadedOnce(async (): Promise<EVMBN254Interface> => {
    const library = await libraryBn254()
    const prime = Buffer.from(bn254Prime, 'hex')
    const curve = await loadCurve({ id: 4, prime, isImaginaryFirst: true, hasPrimeOrder: true })
    return {
      add: (input) => curve.add('G1', input) ?? library.add(input),
      mul: (input) => curve.multiply('G1', input.subarray(0, bn254TermBytes)) ?? library.mul(input),
      pairing: (input) => curve.checkPairings(input) ?? library.pairing(input),
    }
  }),
}

const blsPrime = '1a0111ea397fe69a4b1ba7b6434bacd764774b84f38512bf6730d2a0f6b0f6241eabfffeb153ffffb9feffffffffaaab'

export const loadBls: Loaders<EVMBLSInterface> = {
  ethereumjs: async () => new NobleBLS(),
  windlass: loadedOnce(async (): Promise<EVMBLSInterface> => {
    const library = new NobleBLS()
    const prime = Buffer.from(blsPrime.padStart(128, '0'), 'hex')
    const curve = await loadCurve({ id: 5, prime, isImaginaryFirst: false, hasPrimeOrder: false })
    return {
      addG1: (input) => curve.add('G1', input) ?? library.addG1(input),
      addG2: (input) => curve.add('G2', input) ?? library.addG2(input),
      msmG1: (input) => curve.multiply('G1', input) ?? library.msmG1(input),
      msmG2: (input) => curve.multiply('G2', input) ?? library.msmG2(input),
      mapFPtoG1: (input) => curve.map('G1', input) ?? library.mapFPtoG1(input),
      mapFP2toG2: (input) => curve.map('G2', input) ?? library.mapFP2toG2(input),
      pairingCheck: (input) => curve.checkPairings(input) ?? library.pairingCheck(input),
    }
  }),
}
