import { errorCatalogue } from '../../packages/errors/src/catalogue.ts'
import { decisionTable, grounds } from '../../packages/rollout/src/decision/decide.ts'
import { causes } from '../../packages/rollout/src/findings/causes.ts'
import { checkTable } from '../../packages/rollout/src/verdict/open-checks/check-table.ts'
import { table } from './markdown-table.ts'

/** Returns a section for each error code, grouped by the first word of the code. Errors link to these headings. */
export function errorEntries(): string {
  const entries = Object.entries(errorCatalogue).toSorted(([a], [b]) => (a < b ? -1 : 1))
  const groups = Map.groupBy(entries, ([code]) => /^[A-Z]+(?=_)/.exec(code)?.[0].toLowerCase() ?? 'errors')
  return [...groups]
    .flatMap(([name, group]) => [`## ${name}`, ...group.map(([code, lines]) => `### ${code}\n\n${lines.join('\n')}`)])
    .join('\n\n')
}

/** Returns the table of the causes that findings name. */
export function causesTable(): string {
  const rows = Object.entries(causes)
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, cause]) => [
      `\`${name}\``,
      cause.severity,
      cause.likely,
      cause.runbook === null ? '' : `[${cause.runbook}](../runbooks/${cause.runbook}.md)`,
    ])
  return table(['cause', 'usual health', 'likely reason', 'runbook'], rows)
}

/** Returns the table of the reasons for `not-verified`. */
export function openChecksTable(): string {
  const rows = Object.entries(checkTable).map(([kind, { subject, lifetime, meaning, next, isCheckableByHand }]) => [
    `\`${kind}\``,
    subject,
    lifetime,
    meaning,
    isCheckableByHand ? `${next} (\`--checked\`)` : next,
  ])
  return table(['kind', 'subject', 'lifetime', 'meaning', 'next step'], rows)
}

/** Returns the answer to "Will it roll back?". */
export function decisionsTable(): string {
  const words = {
    undo: '**is rolled back**',
    keep: 'fails, but completes',
    stop: 'fails, and goes no further',
    excuse: 'is not verified',
  }
  const rows = Object.entries(grounds).flatMap(([ground, heading]) => [
    [`**${heading}**`, ''],
    ...decisionTable.filter((row) => row.ground === ground).map(({ when, action }) => [when, words[action]]),
  ])
  return table(['if', 'the release'], rows)
}
