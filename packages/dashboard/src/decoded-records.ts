// What a transaction means by the ABIs of its contracts. All texts are ready to be shown.

/** A value. Those in structs and lists are named by their path: `items[0].name`. */
export interface DecodedField {
  readonly name: string
  readonly type: string
  readonly text: string
  /** The same in whole tokens, if it is an amount of a known token. */
  readonly amount?: string | undefined
  /** An event logs only the hash of an indexed text, list or struct. */
  readonly isHashed?: boolean | undefined
}

/** A call, an event or an error. */
export interface Decoded {
  readonly name: string
  readonly fields: readonly DecodedField[]
  /** Number of further fields, which are left out. */
  readonly more: number
  /** The contract or standard whose ABI was used, unless the code at the address is that of this contract. */
  readonly guessedFrom?: string | undefined
  /** Other signatures with the same selector that fit the data too. */
  readonly alternatives: readonly string[]
}

/** An address, with what is known of its contract. */
export interface NamedAddress {
  readonly address: string
  /** Of the project's contract that has its code, or that of its implementation. */
  readonly name?: string | undefined
  /** If it is a proxy. */
  readonly implementation?: string | undefined
  readonly symbol?: string | undefined
  readonly decimals?: number | undefined
}

export interface ShownEvent {
  readonly emitter: NamedAddress
  /** Without it, the event is shown raw. */
  readonly decoded: Decoded | undefined
  readonly topics: readonly string[]
  readonly data: string
}

export interface TokenTransfer {
  readonly token: NamedAddress
  readonly from: string
  readonly to: string
  /** `5.25 USDC`, `RCPT #7`, `3 of #7` */
  readonly amount: string
}

export interface DecodedTransaction {
  /** What was called or created. */
  readonly contract: NamedAddress | undefined
  readonly call: Decoded | undefined
  /** The custom error with which it failed. */
  readonly error: Decoded | undefined
  /** The first ones, if there are very many. */
  readonly events: readonly ShownEvent[]
  readonly transfers: readonly TokenTransfer[]
  /** Number of further transfers, which are left out. */
  readonly moreTransfers: number
  /** If something is shown raw: where ABIs were looked for, and which files could not be read. */
  readonly notes: readonly string[]
}
