interface FieldNames {
  /** The names that mean nothing else. */
  readonly usual: readonly string[]
  /** These count only where none of the usual names is present, the earlier ones first. */
  readonly rare: readonly string[]
}

/** The names that libraries and exporters give the fields of a transaction, in tables and messages alike, without case and separators. */
export const fieldNames = {
  hash: { usual: ['transactionhash', 'txhash'], rare: ['txnhash', 'evttxhash', 'parenttransactionhash', 'hash'] },
  blockNumber: { usual: ['blocknumber', 'blockno'], rare: ['evtblocknumber', 'blockheight', 'block', 'number'] },
  timestamp: {
    usual: ['unixtimestamp', 'timestamp', 'blocktimestamp', 'blocktime', 'evtblocktime', 'time'],
    rare: ['datetime(utc)', 'datetime'],
  },
  from: { usual: ['from', 'fromaddress'], rare: ['actionfrom', 'sender'] },
  to: { usual: ['to', 'toaddress'], rare: ['actionto', 'txto', 'recipient', 'receiver'] },
  value: { usual: ['valuestring', 'valuelossless'], rare: ['actionvalue', 'valuewei'] },
  gas: { usual: ['gas', 'gaslimit'], rare: [] },
  input: { usual: ['input', 'data'], rare: ['actioninput'] },
  type: { usual: ['transactiontype'], rare: [] },
} as const satisfies Record<string, FieldNames>

/** Tables tell the status of a row from that of its receipt. For a message, both are the same. */
export const statusNames = { own: ['status', 'success'], ofReceipt: ['receiptstatus', 'txreceiptstatus'] } as const

/** Returns all names of a field. Earlier ones take precedence in a table. */
export function namesOf(field: keyof typeof fieldNames): readonly string[] {
  return [...fieldNames[field].usual, ...fieldNames[field].rare]
}
