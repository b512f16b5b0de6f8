import type { TransactionLog } from '../../read/transactions/transaction.ts'
import { addressInWord, parseAddress } from './address.ts'
import { amountInWord, wordDigits } from './amount-in-word.ts'
import type { Approval, Movement } from './movement.ts'

const transfer = '0xddf252ad1be2c89b69c2b068fc378daa952ba7f163c4a11628f55a4df523b3ef'
/** ERC-1155: (operator, from, to, id, amount). */
const transferSingle = '0xc3d58168c5ae7397731d063d5bbf3d657854427343f4c083240f7aacaa2d0f62'
/** ERC-1155: (operator, from, to, ids, amounts). */
const transferBatch = '0x4a39dc06d4c0dbc64b70af90fd698a233a518aa5d07e595d983b8c0526c8f7fb'
const approval = '0x8c5be1e5ebec7d5bd14f71427d1e84f3dd0314c0f7b2291e5b200ac8c7c3b925'
const approvalForAll = '0x17307eab39ab6107e8899845ad3d59bd9653f200f220920489ca2b5937696c31'
/** (previousOwner, newOwner) of a contract. */
const ownershipTransferred = '0x8be0079c531659141344cd1fd0a4f28419497f9722a3daafe3b4186f6b6457e0'
/** ERC-1967: (implementation) of a proxy. */
const upgraded = '0xbc7cd75a20ee27fd9adebab32041f755214dbc6bffa90cc0225b39da2e5c2d3b'

/** Adds the token transfers and approvals in logs, including those inside contracts. */
export function readLogs(options: {
  readonly logs: readonly TransactionLog[]
  readonly movements: Movement[]
  readonly approvals: Approval[]
}): void {
  const { logs, movements, approvals } = options
  for (const { address, topics, data } of logs) {
    const [topic, one, other, third] = topics
    if (one === undefined || (other === undefined && topic !== upgraded)) continue
    const token = parseAddress(address)
    if (other === undefined) {
      approvals.push({ owner: token, spender: addressInWord(one, 2), token, amount: 1, control: 'program' })
      continue
    }
    // Transfers of non-fungible tokens have the token ID as a third topic, and no amount.
    const amount = third === undefined && data.length >= 2 + wordDigits ? amountInWord(data, 2) : 1
    if (topic === transfer) movements.push({ from: addressInWord(one, 2), to: addressInWord(other, 2), token, amount })
    else if (topic === transferSingle && third !== undefined && data.length >= 2 + 2 * wordDigits)
      movements.push({
        from: addressInWord(other, 2),
        to: addressInWord(third, 2),
        token,
        amount: amountInWord(data, 2 + wordDigits),
      })
    else if (topic === transferBatch && third !== undefined)
      movements.push({ from: addressInWord(other, 2), to: addressInWord(third, 2), token, amount: 1 })
    else if (topic === ownershipTransferred)
      approvals.push({ owner: token, spender: addressInWord(other, 2), token, amount: 1, control: 'owner' })
    else if (topic === approval || topic === approvalForAll)
      approvals.push({ owner: addressInWord(one, 2), spender: addressInWord(other, 2), token, amount })
  }
}
