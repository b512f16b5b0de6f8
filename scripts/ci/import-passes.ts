/** import-passes.ts JOURNAL FILE: updates a passes.json with the passes of suites that `.ci/run` has written to its journal. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { versionAt } from './checkout.ts'
import { readPasses } from './passes.ts'
import { suites } from './suites.ts'

const [journal = '', file = ''] = process.argv.slice(2)
const passes = { ...readPasses(file) }
for (const line of readFileSync(journal, 'utf8').split('\n')) {
  const [name = '', result, tree = '', seed, _tests, seconds, at = '', commit, cpu] = line.split('\t')
  if (result !== 'passed' || !suites.some((suite) => suite.name === name)) continue
  if (at < (passes[name]?.at ?? '')) continue
  const cpuSeconds = cpu ? Number(cpu) : undefined
  const release = commit ? { commit, version: versionAt(dirname(file), commit) } : {}
  passes[name] = { at, tree, ...release, seed: Number(seed), seconds: Number(seconds), cpuSeconds }
}
// The order lets Git merge the passes of several checkouts.
const sorted = Object.entries(passes).toSorted(([a], [b]) => a.localeCompare(b, 'en'))
writeFileSync(file, `${JSON.stringify(Object.fromEntries(sorted), undefined, 2)}\n`)
