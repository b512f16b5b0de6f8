/** `node bench/habits/exchange.ts [FIRST_SEED]`: counts the pages for ordinary months of invented exchanges, and for thefts after them. */
import { seededRandom } from '../../packages/detect/src/models/random.ts'
import { startAnnouncing } from '../../packages/detect/testing/announcing.ts'
import { Exchange, isPage, startSeconds, type Transfer, usdt } from '../../packages/detect/testing/exchange.ts'
import { temporaryDirectory } from '../../packages/detect/testing/temporary-directory.ts'
import { addressFrom, usdc } from '../../packages/detect/testing/wallet-chain.ts'

const firstSeed = Number(process.argv[2] ?? 1)
const exchanges = 5
const monthDays = 30
const withdrawalsPerDay = 40
const medianUsd = 400
/** The standard deviation of the logarithm. It puts about two withdrawals of a month above the fixed limit. */
const spread = 1.65
const fixedLimitUsd = 50_000
const deposits = Array.from({ length: 300 }, (_, index) => `deposit ${index}`)
const ownAddresses = [
  { name: 'hot wallet', address: addressFrom('hot'), announces: true },
  { name: 'cold wallet', address: addressFrom('cold'), dailyLimit: 0 },
  ...deposits.map((name) => ({ name, address: addressFrom(name) })),
]

const day = 2 * monthDays
const fromHot = (usd: number, to = 'thief', after = 0): Transfer => ({ day: day + after, from: 'hot', to, usd })
/** Each gets the balance of the hot wallet. A theft over several days finds it refilled. */
const thefts: Record<string, (heldUsd: number) => Transfer[]> = {
  'emptied at once': (held) => [fromHot(held)],
  'emptied to ten addresses': (held) => Array.from({ length: 10 }, (_, part) => fromHot(held / 10, `thief ${part}`)),
  'growing for six days': () =>
    [9, 26, 60, 130, 280, 590].map((thousands, after) => fromHot(1_000 * thousands, 'thief', after)),
  'through three deposit addresses': () =>
    deposits.slice(0, 3).flatMap((via) => [fromHot(9_000, via), { day, from: via, to: `thief ${via}`, usd: 9_000 }]),
  '500 dollars': () => [fromHot(500)],
}

/** Returns the withdrawals of two months. Most customers come back, and a few far more often than others. */
function withdrawalsOf(seed: number): Transfer[] {
  const random = seededRandom({ seed, stream: 0 })
  const normal = () => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random())
  return Array.from({ length: day * withdrawalsPerDay }, () => ({
    day: day * random(),
    from: 'hot',
    to: `customer ${Math.floor(3_000 * random() ** 2)}`,
    usd: Math.ceil(medianUsd * Math.exp(spread * normal())),
    token: random() < 0.5 ? usdc : usdt,
  })).sort((one, other) => one.day - other.day)
}

/** Returns the refill that a withdrawal needs: the cold wallet steps in before the hot one falls below a quarter of its float. */
function refillsFor(exchange: Exchange, withdrawal: Transfer, floatUsd: number): Transfer[] {
  const left = exchange.balanceOf('hot', withdrawal.token) - withdrawal.usd
  return left < floatUsd / 4 ? [{ ...withdrawal, from: 'cold', to: 'hot', usd: floatUsd - left }] : []
}

/** Returns the rules of the false pages in the second month, and the thefts that each method finds after it. */
async function measure(seed: number, floatUsd: number) {
  await using directory = await temporaryDirectory()
  const now = () => 1_000 * (startSeconds + monthDays * 86_400)
  const { announce, mark } = await startAnnouncing({ directory: directory.path, ownAddresses, now })
  const exchange = new Exchange(ownAddresses)
  exchange.fund('cold', 1e9)
  exchange.fund('cold', 1e9, usdt)
  const falsePages: string[] = []
  const month = withdrawalsOf(seed)
  for (const withdrawal of month) {
    const isJudged = withdrawal.day >= monthDays
    const ofRefills = exchange.pages(refillsFor(exchange, withdrawal, floatUsd))
    const subject = exchange.subjectOf(withdrawal)
    if (isJudged) await announce(subject)
    const analyses = [...ofRefills, exchange.analyze(withdrawal, await mark(subject))]
    if (isJudged)
      falsePages.push(...analyses.filter(isPage).map(({ alert }) => `${alert?.detector} ${alert?.limit?.origin}`))
  }
  const snapshot = exchange.pipeline.snapshot()
  const isFound = async (theft: readonly Transfer[], announces: boolean) => {
    exchange.restart(ownAddresses, snapshot)
    for (const transfer of theft) {
      if (transfer === theft[0] || transfer.day > day)
        exchange.fund('hot', floatUsd + (transfer.day > day ? transfer.usd : 0) - exchange.balanceOf('hot'))
      const subject = exchange.subjectOf(transfer)
      if (isPage(exchange.analyze(transfer, announces ? await mark(subject) : subject))) return true
    }
    return false
  }
  const found: string[] = []
  for (const [name, theftOf] of Object.entries(thefts))
    for (const announces of [false, true])
      if (await isFound(theftOf(floatUsd), announces)) found.push(`${name} ${announces}`)
  const fixedLimit = month.filter((one) => one.day >= monthDays && one.usd >= fixedLimitUsd).length
  return { falsePages, found, fixedLimit }
}

for (const floatUsd of [40_000, 150_000]) {
  const results: Awaited<ReturnType<typeof measure>>[] = []
  for (let seed = firstSeed; seed < firstSeed + exchanges; seed++) results.push(await measure(seed, floatUsd))
  const pages = results.flatMap(({ falsePages }) => falsePages)
  const byRule = [...Map.groupBy(pages, (rule) => rule)].map(([rule, { length }]) => `${length} ${rule}`)
  const ofFixedLimit = results.reduce((sum, { fixedLimit }) => sum + fixedLimit, 0)
  console.log(`${exchanges} exchanges whose hot wallet keeps ${floatUsd} dollars of each asset`)
  console.log(`  Windlass: ${pages.length / exchanges} false pages a month (${byRule.join(', ')})`)
  console.log(`  fixed limit: ${ofFixedLimit / exchanges} false pages a month`)
  for (const [name, theftOf] of Object.entries(thefts)) {
    const count = (announces: boolean) => results.filter(({ found }) => found.includes(`${name} ${announces}`)).length
    const ofLimit = theftOf(floatUsd).some(({ usd }) => usd >= fixedLimitUsd) ? exchanges : 0
    console.log(`  ${name}: Windlass ${count(false)}, with announcements ${count(true)}, fixed limit ${ofLimit}`)
  }
}
