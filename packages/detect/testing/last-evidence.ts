import type { Detector, Evidence } from '../src/analyse/detectors/detector.ts'
import { Assets } from '../src/analyse/history/assets.ts'
import { chainEventOf } from '../src/analyse/history/chain-event.ts'
import { History } from '../src/analyse/history/history.ts'
import { Repetitions } from '../src/analyse/history/repetitions.ts'
import { OwnAddresses } from '../src/analyse/own-addresses.ts'
import { Rules } from '../src/analyse/rules.ts'
import { State } from '../src/store/state.ts'
import { subjectsOfChain, transferLog } from './small-chain.ts'

export type Chain = Parameters<typeof subjectsOfChain>[0]

/** Ordinary business, and a theft that differs from it only in what the rule's exception looks at. */
export type Contrast = readonly [business: string, ordinary: Chain, theft: Chain]

export const usdc = '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48'
export const dollars = (from: string, to: string, usd: number) => transferLog(usdc, from, to, usd * 1e6)
export const customer = (index: number) => `0x${`${1_000 + index}`.repeat(10)}`
export const times = <Item>(length: number, create: (index: number) => Item) =>
  Array.from({ length }, (_, index) => create(index))

const records = 1_024

/** Returns what one rule sees in the last transaction of a chain. No other rule and no budget can hide or replace it. */
export function lastEvidence(inspect: Detector['inspect'], chain: Chain, ownAddress?: string): Evidence | undefined {
  const state = new State()
  const assets = new Assets()
  const own = new OwnAddresses(ownAddress === undefined ? [] : [{ name: 'own', address: ownAddress }])
  const history = new History(state, records, records)
  const rules = new Rules({ state, history, records, alertsPerDay: 1, own, assets })
  const repetitions = new Repetitions({ state: new State(), records })
  let evidence: Evidence | undefined
  for (const subject of subjectsOfChain(chain)) {
    const event = chainEventOf(subject, assets)
    evidence = inspect(event, {
      ...rules.surroundings,
      repeat: (address, kind = 0) => repetitions.add({ address, topic: 0, kind, atSeconds: event.atSeconds }),
    })
    rules.learn(event)
  }
  return evidence
}
