import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import { State } from '../../store/state.ts'
import { assetsByChain, type IsStackChain, type Token } from '../history/assets.ts'
import { chainEventOf } from '../history/chain-event.ts'
import { Lessons } from '../lessons.ts'
import { type NamedAddress, OwnAddresses } from '../own-addresses.ts'
import { Habits } from './habits.ts'
import { withPayment } from './payments.ts'

const records = 131_072

export interface PaymentSettings {
  readonly assets?: readonly Token[] | undefined
  readonly isStackChain?: IsStackChain | undefined
  readonly ownAddresses?: readonly NamedAddress[] | undefined
}

/** Returns a function that gives transactions their payments as a pipeline does. It remembers those that it has seen. */
export function paymentDescriber(settings: PaymentSettings): (subject: FeatureSubject) => FeatureSubject {
  const assetsOf = assetsByChain(settings.assets, settings.isStackChain)
  const history = {
    habits: new Habits(new State({ isFinal: true }), records),
    own: new OwnAddresses(settings.ownAddresses),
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
