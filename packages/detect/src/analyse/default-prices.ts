import { recipientsText } from './detectors/words.ts'
import type { Finding } from './finding.ts'
import type { Assets } from './history/assets.ts'
import type { ChainEvent } from './history/chain-event.ts'

/** Names the default prices by which a finding has valued its assets; `undefined` if there are none but a dollar. */
export function defaultPricesText(finding: Finding, { movements }: ChainEvent, assets: Assets): string | undefined {
  const { losses = [], movement, lossUsd, pricedAssets } = finding
  const named = [...losses.flatMap((loss) => [loss, ...(loss.returns ?? [])]), ...(movement ? [movement] : [])]
  const valued = lossUsd === undefined ? [] : named.length > 0 ? named : movements
  const prices = (pricedAssets ?? valued.map(({ token }) => token)).flatMap((token) => {
    const usd = assets.defaultPriceOf(token)
    const { name } = assets.named({ token, amount: 1 })
    return usd === undefined || usd === 1 ? [] : `${usd.toLocaleString('en')} dollars for one ${name}`
  })
  if (prices.length === 0) return undefined
  return `this assumes the default price of ${recipientsText([...new Set(prices)])}`
}
