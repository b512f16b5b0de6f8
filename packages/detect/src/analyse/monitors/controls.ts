import type { Query } from './state-queries.ts'

/** ERC-1967 keeps the implementation of a proxy in this slot. */
const implementationSlot = '0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc'
const ownerSelector = '0x8da5cb5b'

/** The parts of an account's state that decide who controls it. */
export const controlKinds = ['code', 'owner', 'implementation'] as const

export type ControlKind = (typeof controlKinds)[number]

export function controlQuery(kind: ControlKind, address: string): Query {
  if (kind === 'code') return { method: 'eth_getCode', params: [address] }
  if (kind === 'owner') return { method: 'eth_call', params: [{ to: address, data: ownerSelector }] }
  return { method: 'eth_getStorageAt', params: [address, implementationSlot] }
}

/** Returns the address in a node's answer; `undefined` if the answer is anything else. */
export function addressIn(data: string | undefined): string | undefined {
  const digits = /^0x0{24}([0-9a-f]{40})/i.exec(data ?? '')?.[1]
  return digits && `0x${digits.toLowerCase()}`
}

/** Returns the contract to which a wallet has delegated by EIP-7702, if its code says so. */
export function delegateIn(code: string): string | undefined {
  return code.startsWith('0xef0100') ? `0x${code.slice(8, 48).toLowerCase()}` : undefined
}
