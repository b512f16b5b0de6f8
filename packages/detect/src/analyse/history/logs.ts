import type { Transaction, TransactionLog } from '../../read/transactions/transaction.ts'
import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import { type Address, addressInWord, addressZero, isSameAddress, parseAddress } from './address.ts'
import { amountInWord, wordDigits } from './amount-in-word.ts'
import type { Approval, Movement } from './movement.ts'
import { hashOf } from './record-table.ts'

const { transfer, transferSingle, transferBatch, deposit, withdrawal } = transferTopics
const approval = '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925'
const approvalForAll = '0x17307eab39ab6107e8899845ad3d59bd9653f200f220920489ca2b5937696c31'
/** (previousOwner, newOwner) of a contract. */
const ownershipTransferred = '0x8be0079c531659141344cd1fd0a4f28419497f9722a3daafe3b4186f6b6457e0'
/** ERC-1967: (implementation) of a proxy. */
const upgraded = '0xbc7cd75a20ee27fd9adebab32041f755214dbc6bffa90cc0225b39da2e5c2d3b'

/** EIP-7708: every payment of coins is logged as a transfer of this address. */
const coinLogger = '0xfffffffffffffffffffffffffffffffffffffffe'

/** Turns the coin logs of EIP-7708 into what a call trace shows. Returns the same transaction if it has none. */
export function withoutCoinLogs(transaction: Transaction): Transaction {
  const { logs, from, valueWei, internalTransfers } = transaction
  if (!logs?.some(({ address }) => address === coinLogger)) return transaction
  const payments = logs.flatMap(({ address, topics: [topic, payer, recipient], data }) =>
    address === coinLogger && topic === transfer && payer && recipient && data.length === 2 + wordDigits
      ? [{ from: `0x${payer.slice(-40)}`, to: `0x${recipient.slice(-40)}`, value: BigInt(data) }]
      : [],
  )
  const own = payments.find((payment) => payment.from === from && payment.value === valueWei)
  return {
    ...transaction,
    logs: logs.filter(({ address }) => address !== coinLogger),
    internalTransfers: internalTransfers ?? payments.filter((payment) => payment !== own),
  }
}

/** The facts that logs show, including what happened inside contracts. */
export interface Logged {
  readonly movements: Movement[]
  readonly approvals: Approval[]
  readonly allowancesLeft: Approval[]
  /** Wrapped ether that was created from address zero, or destroyed there. */
  readonly wraps: Movement[]
}

/** Adds the token transfers and approvals in logs. `wrapper` is the token that wraps the coin. */
export function readLogs(
  logs: readonly TransactionLog[],
  wrapper: string,
  { movements, approvals, allowancesLeft, wraps }: Logged,
): void {
  const allowances: Approval[] = []
  for (const { address, topics, data } of logs) {
    const [topic, one, other, third] = topics
    if (one === undefined) continue
    const hasAmount = third === undefined && data.length >= 2 + wordDigits
    if (other === undefined) {
      const isWrap = address === wrapper && hasAmount && (topic === deposit || topic === withdrawal)
      if (topic !== upgraded && !isWrap) continue
      const [token, account] = [parseAddress(address), addressInWord(one, 2)]
      const [from, to] = topic === deposit ? [addressZero, account] : [account, addressZero]
      if (isWrap) wraps.push({ from, to, token, amount: amountInWord(data, 2) })
      else approvals.push({ owner: token, spender: account, token, amount: 1, control: 'program' })
      continue
    }
    if (!knownTopics.includes(topic)) continue
    const token = parseAddress(address)
    const first = addressInWord(one, 2)
    const second = addressInWord(other, 2)
    // Transfers of non-fungible tokens have the token ID as a third topic, and no amount.
    const amount = hasAmount ? amountInWord(data, 2) : 1
    // The wrapped ether of Arbitrum logs transfers in place of deposits and withdrawals.
    const isWrap = address === wrapper && (isSameAddress(first, addressZero) || isSameAddress(second, addressZero))
    if (topic === transfer && isWrap) wraps.push({ from: first, to: second, token, amount })
    else if (topic === transfer) movements.push({ from: first, to: second, token, amount })
    else if (topic === ownershipTransferred)
      approvals.push({ owner: token, spender: second, token, amount: 1, control: 'owner' })
    else if (topic === approvalForAll) approvals.push({ owner: first, spender: second, token, amount })
    else if (topic === approval) allowances.push({ owner: first, spender: second, token, amount })
    else if (third !== undefined) {
      const isSingle = topic === transferSingle && data.length >= 2 + 2 * wordDigits
      const count = isSingle ? amountInWord(data, 2 + wordDigits) : 1
      movements.push({ from: second, to: addressInWord(third, 2), token, amount: count })
    }
  }
  if (allowances.length === 0) return
  // Many tokens log what is left of an allowance whenever a part of it is spent.
  const keyOf = (owner: Address, token: Address | undefined) => hashOf(owner.head, owner.tail, token?.tail)
  const spent = new Set(movements.map(({ from, token }) => keyOf(from, token)))
  for (const allowance of allowances)
    if (spent.has(keyOf(allowance.owner, allowance.token))) allowancesLeft.push(allowance)
    else approvals.push(allowance)
}

/** A set would hash all 66 characters of each topic, while a comparison ends at the first difference. */
const knownTopics: readonly (string | undefined)[] = [
  transfer,
  transferSingle,
  transferBatch,
  approval,
  approvalForAll,
  ownershipTransferred,
]
