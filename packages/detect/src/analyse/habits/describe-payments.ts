import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import { State } from '../../store/state.ts'
import { assetsByChain, type IsStackChain, type Token } from '../history/assets.ts'
import { chainEventOf } from '../history/chain-event.ts'
import { Lessons } from '../lessons.ts'
import { OwnAddresses, type OwnEntry } from '../own-addresses.ts'
import { Habits } from './habits.ts'
import { Payers } from './payers.ts'
import { withPayment } from './payments.ts'

const records = 131_072

export interface PaymentSettings {
  readonly assets?: readonly Token[] | undefined
  readonly isStackChain?: IsStackChain | undefined
  readonly ownAddresses?: readonly OwnEntry[] | undefined
}

/** Returns a function that gives transactions their payments as a pipeline does. It remembers those that it has seen. */
export function paymentDescriber(settings: PaymentSettings): (subject: FeatureSubject) => FeatureSubject {
  const assetsOf = assetsByChain(settings.assets, settings.isStackChain)
  const state = new State({ isFinal: true })
  const own = new OwnAddresses(settings.ownAddresses)
  const history = {
    habits: new Habits(state, records),
    own,
    payers: new Payers(state, own),
    lessons: Lessons.from([]),
  }
  return (subject) => {
    const assets = assetsOf(subject.transaction.chainId)
    return withPayment(chainEventOf(subject, assets), assets, history)
  }
}

/** Gives transactions their payments, each compared with those before it. */
export function describePayments(
  subjects: readonly FeatureSubject[],
  settings: PaymentSettings = {},
): FeatureSubject[] {
  return subjects.map(paymentDescriber(settings))
}
