import manifest from '../../package.json' with { type: 'json' }
import { type Passes, readPasses } from '../ci/passes.ts'
import { table } from './markdown-table.ts'
import { type Part, parts } from './maturity-parts.ts'

/** Formats the table of maturity from the recorded passes of this version. */
export function maturityTable(): string {
  const passes = readPasses()
  return table(
    ['part', 'status', 'runs against', 'has never run against', `passes of ${manifest.version}`],
    parts.map((part) => maturityRow(part, passes, manifest.version)),
  )
}

/** Returns the cells of a part. It is unconfirmed while one of its suites has no pass for the version. */
export function maturityRow(part: Part, passes: Passes, version: string): string[] {
  const commitOf = (suite: string) => (passes[suite]?.version === version ? passes[suite].commit : undefined)
  const suitesByCommit = Map.groupBy(part.suites ?? [], commitOf)
  const groups = [...suitesByCommit].map(([commit, suites]) => `${commit ?? '**no pass**'}: ${suites.join(', ')}`)
  return [
    part.name,
    statusOf(part, !suitesByCommit.has(undefined)),
    part.runsAgainst,
    part.hasNeverRunAgainst ?? '',
    groups.join('; '),
  ]
}

function statusOf({ status }: Part, hasAllPasses: boolean): string {
  if (status === 'experimental') return '**experimental**'
  return hasAllPasses ? status : '**unconfirmed**'
}
