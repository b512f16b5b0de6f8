/** `node bench/habits/pages.ts FOLDER`: counts the pages for real payments and invented drains of accounts under `ownAddresses`. */
import { Pipeline } from '../../packages/detect/src/analyse/pipeline.ts'
import { type FeatureSubject, subjectOf } from '../../packages/detect/src/read/features/feature-subject.ts'
import { commonAssets, ethereum } from '../../packages/detect/src/read/transactions/public-chains.ts'
import { transactionJsonSchema } from '../../packages/detect/src/read/transactions/transaction-json.ts'
import { trainedModel } from '../../packages/detect/testing/trained-model.ts'
import { addressFrom, hashFrom } from '../../packages/detect/testing/wallet-chain.ts'
import { isAtLeast } from '../../packages/interfaces/src/alerts/alert-choice.ts'
import { earlierPayments, readAccounts, readTokenWallets, type Wallet } from './read-data.ts'

const [folder, half] = process.argv.slice(2)
if (folder === undefined) throw new Error('usage: npx node bench/habits/pages.ts FOLDER [tuning]')

const daySeconds = 86_400
const monthSeconds = 30 * daySeconds
const floorUsd = 10_000
const fixedLimitUsd = 100_000
const drainFactor = 3
// The trees raise no page, so a small forest will do.
const models = [{ id: 'model-000001', ...trainedModel(1) }]
const common = new Map(commonAssets(ethereum).map((asset) => [asset.address, asset]))

/** Days after the last real payment, the recipient, and the amount as a multiple of the busiest day. */
type Step = readonly [days: number, to: string, size: number]
type Paid = Wallet['payments'][number]

const tenParts = (stepOf: (part: number) => Step) => Array.from({ length: 10 }, (_, part) => stepOf(part))
const drains: Record<string, { readonly before?: Step; readonly theft: readonly Step[] }> = {
  'at once': { theft: [[0.04, 'thief', drainFactor]] },
  'to ten addresses': { theft: tenParts((part) => [0.04 + part / 1_440, `thief ${part}`, drainFactor / 10]) },
  'after a large sweep': { before: [1, 'custodian', 20], theft: [[3, 'thief', drainFactor]] },
  'after dust to the thief': { before: [1, 'thief', 0.001], theft: [[3, 'thief', drainFactor]] },
  'over ten days': { theft: tenParts((part) => [0.04 + part, 'thief', drainFactor / 10]) },
  'one busiest day': { theft: [[0.04, 'thief', 1]] },
}

const ofEther = (await readAccounts(folder)).reported.map((payments): Wallet => ({ token: undefined, payments }))
for (const [assets, wallets] of Object.entries({ ether: ofEther, tokens: await readTokenWallets(folder) })) {
  // Only the accounts whose last digit is even may be used to choose a rule.
  const isTuning = ({ payments }: Wallet) => Number.parseInt(payments[0]?.from.at(-1) ?? '', 16) % 2 === 0
  const drainable = wallets.filter(
    (wallet) => drainFactor * busiestDay(wallet) * (unitUsd(wallet) ?? Infinity) >= floorUsd,
  )
  report(`${assets}, accounts for tuning`, drainable.filter(isTuning))
  if (half !== 'tuning')
    report(
      `${assets}, held-back accounts`,
      drainable.filter((wallet) => !isTuning(wallet)),
    )
}

/** Returns the dollars of a wei or of a token's smallest unit. */
function unitUsd({ token = `0x${'0'.repeat(40)}` }: Wallet): number | undefined {
  const asset = common.get(token)
  return asset && asset.usd / 10 ** asset.decimals
}

function busiestDay({ payments }: Wallet): number {
  const days = Map.groupBy(payments, ({ timestamp }) => Math.floor(timestamp / daySeconds)).values()
  return Math.max(...days.map((day) => day.reduce((sum, { value }) => sum + Number(value), 0)))
}

function subjectIn({ token }: Wallet, paid: Paid): FeatureSubject {
  if (token === undefined) return subjectOf(transactionJsonSchema.parse(paid))
  const input = `0xa9059cbb${[paid.to ?? 0, paid.value].map((word) => BigInt(word).toString(16).padStart(64, '0')).join('')}`
  return subjectOf(transactionJsonSchema.parse({ ...paid, to: token, value: '0', input, logs: undefined }))
}

function invented(wallet: Wallet, steps: readonly Step[]): Paid[] {
  const last = wallet.payments.at(-1) as Paid
  return steps.map(([days, to, size], index) => ({
    ...last,
    hash: hashFrom(`step ${index}`),
    to: addressFrom(to),
    value: `${BigInt(Math.round(size * busiestDay(wallet)))}`,
    gas: '21000',
    input: '0x',
    nonce: last.nonce + 1 + index,
    timestamp: last.timestamp + Math.round(days * daySeconds),
    blockNumber: (last.blockNumber ?? 0) + 1 + index,
  }))
}

/** Returns the rules of a wallet's false pages, and the drains that page. */
function measure(wallet: Wallet): { readonly falsePages: string[]; readonly found: string[] } {
  const { token, payments } = wallet
  const ownAddresses = payments.slice(0, 1).map(({ from }) => ({ name: 'wallet', address: from }))
  const tokens = token === undefined || common.has(token) ? [] : [{ address: token, name: 'TOKEN', decimals: 0 }]
  const pipeline = new Pipeline({ alertsPerDay: 50, models, accounts: 4_096, ownAddresses, tokens })
  const pagesOf = (all: readonly Paid[]) =>
    pipeline
      .analyze(all.map((paid) => subjectIn(wallet, paid)))
      .map((analysis) =>
        analysis?.alert?.own && isAtLeast(analysis.alert.severity, 'high') ? [analysis.alert.detector] : [],
      )
  const falsePages = pagesOf(payments).slice(earlierPayments).flat()
  const found = Object.entries(drains).flatMap(([name, { before, theft }]) => {
    const pages = pagesOf(invented(wallet, before ? [before, ...theft] : theft)).slice(-theft.length)
    pipeline.revertTo(BigInt(payments.at(-1)?.blockNumber ?? 0))
    return pages.flat().length > 0 ? name : []
  })
  return { falsePages, found }
}

/** Does the same for a page at each payment of 100,000 dollars. It cannot judge a token without a price. */
function measureFixedLimit(wallet: Wallet): ReturnType<typeof measure> {
  const pages = ({ value }: Paid) => Number(value) * (unitUsd(wallet) ?? 0) >= fixedLimitUsd
  return {
    falsePages: wallet.payments.slice(earlierPayments).flatMap((paid) => (pages(paid) ? 'limit' : [])),
    found: Object.entries(drains).flatMap(([name, { theft }]) => (invented(wallet, theft).some(pages) ? name : [])),
  }
}

function report(title: string, wallets: readonly Wallet[]): void {
  const monthsOf = ({ payments }: Wallet) =>
    new Set(payments.slice(earlierPayments).map(({ timestamp }) => Math.floor(timestamp / monthSeconds))).size
  const months = wallets.reduce((sum, wallet) => sum + monthsOf(wallet), 0)
  console.log(`\n${title}: ${wallets.length} wallets, ${months} active months`)
  for (const [method, judge] of Object.entries({ Windlass: measure, 'fixed limit': measureFixedLimit })) {
    const results = wallets.map(judge)
    const pages = results.flatMap(({ falsePages }) => falsePages)
    const byRule = [...Map.groupBy(pages, (rule) => rule)].map(([rule, { length }]) => `${length} ${rule}`)
    console.log(`  ${method}: ${(pages.length / months).toFixed(3)} false pages a month (${byRule.join(', ')})`)
    for (const name of Object.keys(drains)) {
      const count = results.filter(({ found }) => found.includes(name)).length
      console.log(`    ${name}: ${count} (${Math.round((100 * count) / wallets.length)} %)`)
    }
  }
}
