/** EIP-7702, by which an account runs the code of a contract. */
import {
  Address,
  bytesToBigInt,
  concatBytes,
  type EOACode7702AuthorizationListBytesItem,
  eoaCode7702AuthorizationMessageToSign,
  SECP256K1_ORDER_DIV_2,
} from '@ethereumjs/util'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { keccak256 } from '../crypto/keccak256.ts'
import { recoverPublicKey } from '../crypto/signature-recovery.ts'
import type { Context } from './context.ts'
import { LeftToLibrary } from './failures.ts'
import type { LoadedAccount } from './transaction-state.ts'

export type Authorization = EOACode7702AuthorizationListBytesItem

/** The code of an account that delegates to a contract starts with it. */
export const delegationPrefix = Uint8Array.of(0xef, 0x01, 0x00)
/** An authorization is priced for a new account. */
const existingAccountRefund = 12_500

/** Whether the code only delegates to a contract. */
export function isDelegation(code: Uint8Array): boolean {
  return delegationPrefix.every((byte, index) => code[index] === byte)
}

/** Returns the code of an account that delegates to an address; none for the address 0. */
export function delegationTo(delegate: Uint8Array): Uint8Array {
  return delegate.every((byte) => byte === 0) ? new Uint8Array() : concatBytes(delegationPrefix, delegate)
}

/** Returns the contract that an account delegates to, if any. */
export function delegateOfAccount({ rules, state }: Context, account: LoadedAccount): LoadedAccount | undefined {
  if (!rules.hasDelegation) return undefined
  const code = state.codeOf(account)
  if (!isDelegation(code)) return undefined
  if (code.length !== delegationPrefix.length + 20) throw new LeftToLibrary('a delegation names no address')
  return state.account(hexKey(code.subarray(delegationPrefix.length)))
}

/** Returns the signer of an authorization for this chain; `undefined` if the authorization is invalid. */
export function authorityOf(authorization: Authorization, chainId: bigint): Address | undefined {
  const [chain, delegate, nonce, yParity, r, s] = authorization
  const forChain = bytesToBigInt(chain)
  if (forChain !== 0n && forChain !== chainId) return undefined
  if (bytesToBigInt(nonce) >= 2n ** 64n - 1n || bytesToBigInt(s) > SECP256K1_ORDER_DIV_2) return undefined
  if (bytesToBigInt(yParity) > 1n) return undefined
  try {
    const hash = keccak256(eoaCode7702AuthorizationMessageToSign([chain, delegate, nonce]))
    return new Address(keccak256(recoverPublicKey(hash, bytesToBigInt(yParity), r, s)).slice(12))
  } catch {
    return undefined
  }
}

/** Applies an authorization of a transaction, unless it is invalid. */
export function authorize({ rules, state }: Context, authorization: Authorization): void {
  const authority = authorityOf(authorization, rules.chainId)
  if (authority === undefined) return
  const account = state.account(hexKey(authority.bytes))
  state.warm(account)
  const [, delegate, nonce] = authorization
  if (account.nonce !== bytesToBigInt(nonce) || (account.hasCode && !isDelegation(state.codeOf(account)))) return
  if (account.stored !== undefined || account.isTouched) state.addRefund(existingAccountRefund)
  state.incrementNonce(account)
  state.setCode(account, delegationTo(delegate))
}
