import { type Address, addressInWord, addressZero, fullAddress, isSameAddress } from './address.ts'
import { amountInWord, wordDigits } from './amount-in-word.ts'
import type { Approval, Movement } from './movement.ts'

/** The selector with which a Safe runs a transaction that its owners have signed. */
export const execTransaction = '0x6a761202'

const argumentsStart = 10

interface Call {
  readonly input: string
  readonly sender: Address
  readonly target: Address
  readonly isMultiSend: (address: string) => boolean
  readonly movements: Movement[]
  readonly approvals: Approval[]
}

/** Adds the movements and approvals of a call to a known function. */
type ReadArguments = (call: Call) => void

const wordStart = (index: number) => argumentsStart + index * wordDigits
const addressOf = ({ input }: Call, index: number) => addressInWord(input, wordStart(index))
const amountOf = ({ input }: Call, index: number) => amountInWord(input, wordStart(index))

/** transferFrom(from, to, …) and its variants. Without `amount`, the call transfers one non-fungible token. */
const transferFrom =
  ({ amount, token }: { readonly amount?: number; readonly token?: number } = {}): ReadArguments =>
  (call) => {
    const from = addressOf(call, 0)
    // Owners transfer fungible tokens with another function, so this is the ID of a token.
    const isUnique = amount === undefined || (token === undefined && isSameAddress(from, call.sender))
    call.movements.push({
      from,
      to: addressOf(call, 1),
      amount: isUnique ? 1 : amountOf(call, amount),
      token: token === undefined ? call.target : addressOf(call, token),
    })
  }

const approve: ReadArguments = (call) => {
  const { sender: owner, target: token, approvals } = call
  approvals.push({ owner, spender: addressOf(call, 0), token, amount: amountOf(call, 1) })
}

const approveThroughPermit2: ReadArguments = (call) => {
  const [token, spender] = [addressOf(call, 0), addressOf(call, 1)]
  call.approvals.push({ owner: call.sender, spender, token, amount: amountOf(call, 2) })
}

/** An approval that the owner signed off-chain and that anyone can submit. */
const permit =
  (index: { readonly spender: number; readonly amount: number; readonly token?: number }): ReadArguments =>
  (call) => {
    const token = index.token === undefined ? call.target : addressOf(call, index.token)
    const [owner, spender] = [addressOf(call, 0), addressOf(call, index.spender)]
    call.approvals.push({ owner, spender, token, amount: amountOf(call, index.amount) })
  }

/** A transfer that the owner of the tokens only signed off-chain. */
const permitTransferFrom: ReadArguments = (call) => {
  const [token, owner] = [addressOf(call, 0), addressOf(call, 6)]
  const amount = amountOf(call, 5)
  call.movements.push({ from: owner, to: addressOf(call, 4), token, amount })
  call.approvals.push({ owner, spender: call.sender, token, amount })
}

/** Maximum number of transfers to read from one call. */
const maxTransfers = 32

/** Returns the index of the first word of an array and the number of its elements that the input contains. */
function arrayAt(
  call: Call,
  index: number,
  origin: number,
  words: number,
): { readonly at: number; readonly count: number } {
  const at = origin + Math.floor(amountOf(call, index) / 32)
  const available = Math.floor((call.input.length - wordStart(at + 1)) / (words * wordDigits))
  return { at: at + 1, count: available > 0 ? Math.min(maxTransfers, available, amountOf(call, at)) : 0 }
}

/** Permit2 moves tokens for many owners at once: (from, to, amount, token)[]. */
const transferBatch: ReadArguments = (call) => {
  const { at, count } = arrayAt(call, 0, 0, 4)
  for (let index = at; index < at + 4 * count; index += 4)
    call.movements.push({
      from: addressOf(call, index),
      to: addressOf(call, index + 1),
      amount: amountOf(call, index + 2),
      token: addressOf(call, index + 3),
    })
}

/** Several transfers that the owner only signed off-chain: (permit, details[], owner, signature). */
const permitBatchTransferFrom: ReadArguments = (call) => {
  const owner = addressOf(call, 2)
  const permit = Math.floor(amountOf(call, 0) / 32)
  if (call.input.length < wordStart(permit + 1)) return
  const tokens = arrayAt(call, permit, permit, 2)
  const details = arrayAt(call, 1, 0, 2)
  for (let index = 0; index < Math.min(tokens.count, details.count); index++) {
    const token = addressOf(call, tokens.at + 2 * index)
    const [to, amount] = [addressOf(call, details.at + 2 * index), amountOf(call, details.at + 2 * index + 1)]
    call.movements.push({ from: owner, to, token, amount })
    call.approvals.push({ owner, spender: call.sender, token, amount })
  }
}

/** Control of a contract goes to the address in an argument, else to the caller. It is like a spender's of tokens. */
const takeControl =
  (control: 'owner' | 'program', index?: number): ReadArguments =>
  (call) => {
    const spender = index === undefined ? call.sender : addressOf(call, index)
    call.approvals.push({ owner: call.target, spender, token: call.target, amount: 1, control })
  }
const changeOwner = (index: number) => takeControl('owner', index)
const initialise = takeControl('owner')

/** A wallet contract pays coins, which no log shows: (to, value, …). */
const pay: ReadArguments = (call) => {
  const amount = amountOf(call, 1) / 1e18
  if (amount > 0) call.movements.push({ from: call.target, to: addressOf(call, 0), token: undefined, amount })
}

/** A wallet that runs a program with its own rights (operation 1) gives the caller control, by means of that program. */
const execute: ReadArguments = (call) => {
  const { target, sender, approvals } = call
  if (amountOf(call, 3) !== 1) pay(call)
  else if (!isBatch(call))
    approvals.push({ owner: target, spender: sender, token: addressOf(call, 0), amount: 1, control: 'delegate' })
}

/** Wallets run multiSend(transactions) in this way for every batch of calls. Any contract can have a function of that name. */
function isBatch(call: Call): boolean {
  return (
    call.isMultiSend(fullAddress(addressOf(call, 0))) &&
    call.input.startsWith('8d80ff0a', wordStart(Math.floor(amountOf(call, 2) / 32) + 1))
  )
}

/** The arguments are (to, amount). The tokens are those of the sender, unless the call creates them. */
const transfer =
  (from?: Address): ReadArguments =>
  (call) => {
    const { sender, target: token, movements } = call
    movements.push({ from: from ?? sender, to: addressOf(call, 0), token, amount: amountOf(call, 1) })
  }

/** Known functions by selector, with the minimum number of words in their arguments. */
const functions: ReadonlyMap<string, { readonly words: number; readonly read: ReadArguments }> = new Map([
  ['0xa9059cbb', { words: 2, read: transfer() }],
  ['0x40c10f19', { words: 2, read: transfer(addressZero) }], // mint(to, amount)
  ['0x23b872dd', { words: 3, read: transferFrom({ amount: 2 }) }],
  ['0x42842e0e', { words: 3, read: transferFrom() }], // safeTransferFrom(from, to, id)
  ['0xb88d4fde', { words: 3, read: transferFrom() }], // safeTransferFrom(from, to, id, data)
  ['0xf242432a', { words: 4, read: transferFrom({ amount: 3 }) }], // safeTransferFrom(from, to, id, amount, data)
  ['0x2eb2c2d6', { words: 3, read: transferFrom() }], // safeBatchTransferFrom(from, to, ids, amounts, data)
  ['0x36c78516', { words: 4, read: transferFrom({ amount: 2, token: 3 }) }], // of Permit2: (from, to, amount, token)
  ['0x095ea7b3', { words: 2, read: approve }],
  ['0x39509351', { words: 2, read: approve }], // increaseAllowance(spender, amount)
  ['0xd73dd623', { words: 2, read: approve }], // increaseApproval(spender, amount)
  ['0xa22cb465', { words: 2, read: approve }], // setApprovalForAll(operator, isApproved)
  ['0x87517c45', { words: 3, read: approveThroughPermit2 }], // (token, spender, amount, expiration)
  ['0xd505accf', { words: 3, read: permit({ spender: 1, amount: 2 }) }], // (owner, spender, amount, …)
  ['0x8fcbaf0c', { words: 5, read: permit({ spender: 1, amount: 4 }) }], // of DAI, whose amount is all or nothing
  ['0x2b67b570', { words: 6, read: permit({ spender: 5, amount: 2, token: 1 }) }], // of Permit2: (owner, details, …)
  ['0x30f28b7a', { words: 7, read: permitTransferFrom }], // of Permit2: (permit, details, owner, signature)
  ['0x137c29fe', { words: 7, read: permitTransferFrom }], // the same with a witness
  ['0x0d58b1db', { words: 2, read: transferBatch }],
  ['0xedd9444b', { words: 4, read: permitBatchTransferFrom }],
  ['0xf2fde38b', { words: 1, read: changeOwner(0) }], // transferOwnership(owner)
  ['0x13af4035', { words: 1, read: changeOwner(0) }], // setOwner(owner)
  ['0x8f283970', { words: 1, read: changeOwner(0) }], // changeAdmin(admin)
  ['0x7065cb48', { words: 1, read: changeOwner(0) }], // addOwner(owner)
  ['0x0d582f13', { words: 2, read: changeOwner(0) }], // addOwnerWithThreshold(owner, threshold)
  ['0xf00d4b5d', { words: 2, read: changeOwner(1) }], // changeOwner(from, to)
  ['0xe318b52b', { words: 3, read: changeOwner(2) }], // swapOwner(previous, old, new)
  ['0xe46dcfeb', { words: 3, read: initialise }], // initWallet(owners, required, daylimit)
  ['0xc57c5f60', { words: 2, read: initialise }], // initMultiowned(owners, required)
  ['0x8129fc1c', { words: 0, read: initialise }], // initialize()
  ['0xc4d66de8', { words: 1, read: initialise }], // initialize(address)
  ['0x485cc955', { words: 2, read: initialise }], // initialize(address, address)
  ['0x3659cfe6', { words: 1, read: takeControl('program') }], // upgradeTo(program)
  ['0x4f1ef286', { words: 2, read: takeControl('program') }], // upgradeToAndCall(program, data)
  ['0xb61d27f6', { words: 3, read: pay }], // execute(to, value, data)
  [execTransaction, { words: 10, read: execute }], // (to, value, data, operation, …)
])

/** Returns whether a function directly transfers or approves tokens. */
export function isTokenCall(selector: string): boolean {
  return functions.has(selector)
}

/** Adds the movements and approvals that a call requests, for transactions whose logs do not show them. */
export function readCall(selector: string, call: Call): void {
  const known = functions.get(selector)
  if (known !== undefined && call.input.length >= wordStart(known.words)) known.read(call)
}
