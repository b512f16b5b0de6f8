/**
 * The number under which snapshots store the reports, ranks and counts of each rule. Never change or reuse one. A new rule takes
 * the next free number, which must be below 32.
 */
export const ruleNumbers = {
  'address-poisoning': 0,
  'drained-wallet': 1,
  'token-drain': 2,
  sweeper: 3,
  dusting: 4,
  'fan-out': 5,
  'mixer-deposit': 6,
  'wash-trading': 7,
  sandwich: 8,
  'flash-loan': 9,
  'poisoned-payment': 10,
  'mixer-withdrawal': 11,
  'drained-contract': 12,
  'contract-takeover': 13,
  collector: 14,
  'excess-mint': 15,
  'excess-fee': 16,
  /** All models share this with `unusual-outflow`. */
  model: 17,
  'block-time': 18,
  volume: 19,
  fees: 20,
  'known-attacker': 21,
  'similar-attack': 22,
  'large-approval': 23,
  unannounced: 24,
} as const

export type RuleName = keyof typeof ruleNumbers
