import type { Label } from '../../store/label.ts'
import type { LabelledPayment } from '../losses/allowances.ts'
import { payerRoleOf } from '../losses/payments.ts'

export type LabelledTransaction = Label['transaction'] & {
  readonly payments: readonly LabelledPayment[]
  /** The addresses that may have paid something. */
  readonly payers: readonly string[]
}

/** Completes the transaction of a label that any version has stored. */
export function labelledTransaction(stored: Label['transaction']): LabelledTransaction {
  const payments = stored.payments ?? paymentsByRoles(stored)
  // Up to 0.6.0, only alerts stored their payments. The payer may then be a wallet contract that the sender called.
  const called = stored.payments === undefined && stored.value === '0' ? stored.to : null
  return { ...stored, payments, payers: [stored.from, called ?? [], payments.map(({ from }) => from)].flat() }
}

/** Up to 0.4.0, only the roles were stored, which may show a single payment. */
function paymentsByRoles({ detector, addresses = [], amounts = [] }: Label['transaction']): readonly LabelledPayment[] {
  const withRole = (wanted: string | undefined) =>
    addresses.flatMap(({ role, address }) => (role === wanted ? address : []))
  const [from] = withRole(payerRoleOf(detector))
  const [to, second] = ['recipient', 'look-alike', 'thief'].map(withRole).find(({ length }) => length > 0) ?? []
  const [amount] = amounts
  if (from === undefined || to === undefined || amount === undefined) return []
  const isClear = second === undefined && amounts.length === 1 && !`${from}${to}${amount.token}`.includes('…')
  return isClear ? [{ from, to, ...amount }] : []
}
