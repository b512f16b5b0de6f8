/** `node bench/habits/pages.ts FOLDER`: counts the pages for real payments if their accounts are listed as own addresses. */
import { Pipeline } from '../../packages/detect/src/analyse/pipeline.ts'
import { subjectOf } from '../../packages/detect/src/read/features/feature-subject.ts'
import { transactionJsonSchema } from '../../packages/detect/src/read/transactions/transaction-json.ts'
import { trainedModel } from '../../packages/detect/testing/trained-model.ts'
import { isAtLeast } from '../../packages/interfaces/src/alerts/alert-choice.ts'
import { earlierPayments, readAccounts } from './read-data.ts'

const [folder] = process.argv.slice(2)
if (folder === undefined) throw new Error('usage: npx node bench/habits/pages.ts FOLDER')

// The trees raise no page, so a small forest will do.
const models = [{ id: 'model-000001', ...trainedModel(1) }]
const counts = new Map<string, number>()
const count = (what: string) => counts.set(what, (counts.get(what) ?? 0) + 1)

for (const payments of (await readAccounts(folder)).reported) {
  const ownAddresses = payments.slice(0, 1).map(({ from }) => ({ name: 'wallet', address: from }))
  const pipeline = new Pipeline({ alertsPerDay: 50, models, accounts: 4_096, isFinal: true, ownAddresses })
  const analyses = pipeline.analyze(payments.map((payment) => subjectOf(transactionJsonSchema.parse(payment))))
  for (const [index, analysis] of analyses.entries()) {
    const group = index < earlierPayments ? `first ${earlierPayments} payments` : 'later payments'
    count(group)
    const alert = analysis?.alert
    if (alert !== undefined && isAtLeast(alert.severity, 'high')) count(`${group}, paged by ${alert.detector}`)
  }
}
for (const [what, number] of [...counts].sort()) console.log(`${what}: ${number}`)
