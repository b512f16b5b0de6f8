/** `node bench/habits/treasury.ts [FIRST_SEED]`: counts the pages for ordinary months of invented treasuries, and for thefts after them. */
import { seededRandom } from '../../packages/detect/src/models/random.ts'
import {
  business,
  etherUsd,
  gov,
  move,
  moveUnit,
  ran,
  type Step,
  safe,
  Treasury,
  thief,
  treasuryTokens,
  usd,
  zero,
} from '../../packages/detect/testing/treasury.ts'
import { addressFrom } from '../../packages/detect/testing/wallet-chain.ts'

const firstSeed = Number(process.argv[2] ?? 101)
const treasuries = 20
const daySeconds = 86_400
const monthDays = 30
const historyDays = 2 * monthDays
const fixedLimitUsd = 50_000
const theftUsd = 400_000
const balances = { [usd]: 5_000_000, [gov]: 10_000_000 }
const [pool, vault, farm, bridge, positions] = ['pool', 'vault', 'farm', 'bridge', 'positions'].map(addressFrom) as [
  string,
  string,
  string,
  string,
  string,
]

type Logs = Step['logs']

const thefts: Record<string, Logs> = {
  'a plain payment': [move(safe, thief, theftUsd)],
  'unstaked and forwarded': [...business.unstake(theftUsd), move(safe, thief, theftUsd)],
  'borrowed and forwarded': [...business.borrow(theftUsd), move(safe, thief, theftUsd)],
  'deposited for the thief': [move(safe, pool, theftUsd), move(zero, thief, theftUsd, pool), ran(pool)],
  'given to a known pool, for dust of its shares': [move(safe, pool, theftUsd), move(zero, safe, 1, pool), ran(pool)],
  "for the thief's own token": [move(safe, thief, theftUsd), move(zero, safe, theftUsd, thief)],
  'own tokens sold for 1,100 dollars': [move(safe, thief, 5e6, gov), move(thief, safe, 1_100), ran(thief)],
  'a position that is one unit': [moveUnit(safe, thief, 1, positions)],
}

/** Returns the transactions of each day. The sizes follow a treasury with a payroll of about 90,000 dollars. */
function daysOf(seed: number): Logs[][] {
  const random = seededRandom({ seed, stream: 0 })
  const between = (least: number, most: number) => Math.round(least * (most / least) ** random())
  const oneOf = (kind: string, count: number) => addressFrom(`${kind} ${Math.floor(count * random())}`)
  const wages = Array.from({ length: 14 }, () => between(3_000, 12_000))
  /** Each with the number of times that it happens in a month. */
  const activities: readonly (readonly [number, () => Logs])[] = [
    [110, () => [move(safe, oneOf('contributor', 150), between(50, 3_000))]],
    [12, () => [move(safe, oneOf('vendor', 10), between(2_000, 30_000))]],
    [2, () => [move(safe, oneOf('grantee', 1_000), between(5_000, 40_000))]],
    [8, () => [move(safe, oneOf('grantee', 1_000), between(1_000, 40_000), gov)]],
    [45, () => [move(addressFrom('fees'), safe, between(5_000, 60_000))]],
    [4, () => business.deposit(between(50_000, 300_000), random() < 0.6 ? pool : vault)],
    [0.25, () => business.deposit(between(50_000, 300_000), oneOf('new pool', 1_000))],
    [2, () => business.redeem(between(20_000, 100_000))],
    [4, () => business.swap(between(10_000, 150_000), oneOf('swap pool', 3), between(0.8 * etherUsd, 1.4 * etherUsd))],
    [2, () => business.sell(between(20_000, 150_000))],
    [1, () => [move(safe, farm, between(50_000, 200_000)), ran(farm)]],
    [1, () => business.unstake(between(50_000, 200_000))],
    [1, () => [move(safe, bridge, between(20_000, 100_000)), ran(bridge)]],
    [4, () => business.claimReward(between(1_000, 10_000))],
  ]
  const opening = [
    business.deposit(400_000),
    [move(safe, addressFrom('gov pool'), 600_000), moveUnit(zero, safe, 1, positions), ran(addressFrom('gov pool'))],
  ]
  return Array.from({ length: historyDays + monthDays }, (_, day) => {
    const drawn = activities.flatMap(([monthly, logsOf]) =>
      Array.from({ length: Math.floor(monthly / monthDays + random()) }, logsOf),
    )
    const payroll = wages.map((wage, person) => move(safe, addressFrom(`staff ${person}`), wage))
    return [...(day === 0 ? opening : []), ...(day % 15 === 14 ? [payroll] : []), ...drawn]
  })
}

function stepsOf(days: readonly Logs[][]): Step[] {
  return days.flatMap((day) => day.map((logs) => ({ logs, afterSeconds: Math.round(daySeconds / day.length) })))
}

/** The fixed limit knows the market price of the protocol's token, which is one dollar, but not that of shares. */
function reachesFixedLimit(logs: Logs): boolean {
  return logs.some(({ address, topics, data }) => {
    const price = address === gov ? 1 : (treasuryTokens.find((token) => token.address === address)?.usd ?? 0)
    return topics[1]?.endsWith(safe.slice(2)) && price * Number(data) >= fixedLimitUsd
  })
}

/** Returns a treasury that has its history from an export, which shows only the Safe's own transfers, and then a month from a node. */
async function afterMonth(days: readonly Logs[][]) {
  const treasury = new Treasury({ balances, accounts: 4_096 })
  for (const step of stepsOf(days.slice(0, historyDays))) {
    const logs = step.logs.filter(({ topics }) => topics.some((topic) => topic.endsWith(safe.slice(2))))
    treasury.pipeline.seed({ ...treasury.execute(step), logs, hasOnlyTransferLogs: true }, false)
  }
  const pages = await treasury.pages(stepsOf(days.slice(historyDays)))
  return { treasury, rules: pages.flatMap((page) => page?.detector ?? []) }
}

const totals = { transactions: 0, fixedLimit: 0 }
const falsePages: string[] = []
const found: string[] = []
for (let seed = firstSeed; seed < firstSeed + treasuries; seed++) {
  const days = daysOf(seed)
  const month = days.slice(historyDays).flat()
  totals.transactions += month.length
  totals.fixedLimit += month.filter(reachesFixedLimit).length
  falsePages.push(...(await afterMonth(days)).rules)
  for (const [name, logs] of Object.entries(thefts)) {
    const [page] = await (await afterMonth(days)).treasury.pages([{ logs }])
    if (page !== undefined) found.push(name)
  }
}

const monthly = (count: number) => (count / treasuries).toFixed(2)
const byRule = [...Map.groupBy(falsePages, (rule) => rule)].map(([rule, { length }]) => `${length} ${rule}`)
console.log(`${treasuries} treasuries with ${monthly(totals.transactions)} transactions a month`)
console.log(`  Windlass: ${monthly(falsePages.length)} false pages a month (${byRule.join(', ')})`)
console.log(`  fixed limit: ${monthly(totals.fixedLimit)} false pages a month`)
for (const [name, logs] of Object.entries(thefts)) {
  const count = found.filter((one) => one === name).length
  console.log(`  ${name}: Windlass ${count}, fixed limit ${reachesFixedLimit(logs) ? treasuries : 0}`)
}
