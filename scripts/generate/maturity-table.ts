import manifest from '../../package.json' with { type: 'json' }
import { type Passes, readPasses } from '../ci/passes.ts'
import { table } from './markdown-table.ts'
import { type Part, parts } from './maturity-parts.ts'

/** Formats the table of maturity from the recorded passes of this version. */
export function maturityTable(): string {
  const passes = readPasses()
  return table(
    ['part', 'status', 'runs against', 'has never run against'],
    parts.map((part) => [
      part.name,
      statusOf(part, passes, manifest.version),
      part.runsAgainst,
      part.hasNeverRunAgainst ?? '',
    ]),
  )
}

/** Returns the status of a part. It is unconfirmed while one of its suites has no pass for the version. */
export function statusOf({ status, suites = [] }: Part, passes: Passes, version: string): string {
  if (status === 'experimental') return '**experimental**'
  return suites.every((suite) => passes[suite]?.version === version) ? status : '**unconfirmed**'
}
