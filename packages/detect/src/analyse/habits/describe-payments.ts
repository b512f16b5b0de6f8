import type { FeatureSubject } from '../../read/features/feature-subject.ts'
import type { DetectorSettings } from '../../schemas/detector-config.ts'
import { State } from '../../store/state.ts'
import { assetsByChain } from '../history/assets.ts'
import { chainEventOf } from '../history/chain-event.ts'
import { Lessons } from '../lessons.ts'
import { OwnAddresses } from '../own-addresses.ts'
import { Habits } from './habits.ts'
import { withPayment } from './payments.ts'

const records = 131_072

export type PaymentSettings = Pick<DetectorSettings, 'assets' | 'ownAddresses'>

/** Returns a function that gives transactions their payments as a pipeline does. It remembers those that it has seen. */
export function paymentDescriber(settings: PaymentSettings): (subject: FeatureSubject) => FeatureSubject {
  const assetsOf = assetsByChain(settings.assets)
  const history = {
    habits: new Habits(new State({ isFinal: true }), records),
    ownAddresses: new OwnAddresses(settings.ownAddresses),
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
