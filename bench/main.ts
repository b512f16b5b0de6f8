/**
 * `npm run bench -- NAME... [--baseline COMMIT] [--runs N] [--json FILE]`: measures the programs of this tree as installed,
 * beside those of an earlier commit.
 */
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { cpus, loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { medianAndRange } from './measure/statistics.ts'
import { type Benchmark, builtVersion, presentVersion, type Version, versionAt } from './measure/version.ts'

interface BenchmarkModule {
  readonly measure: Benchmark
  readonly usesFixedPorts?: boolean
  readonly defaultRuns?: number
}

const names = (await readdir(import.meta.dirname))
  .filter((file) => file.endsWith('.ts') && file !== 'main.ts')
  .map((file) => file.slice(0, -'.ts'.length))
const { values, positionals: wanted } = parseArgs({
  options: { runs: { type: 'string' }, json: { type: 'string' }, baseline: { type: 'string' } },
  allowPositionals: true,
})
const wantedRuns = values.runs === undefined ? undefined : Number(values.runs)

if (wanted.length === 0 || !wanted.every((name) => names.includes(name)) || !((wantedRuns ?? 1) >= 1)) {
  console.error(`usage: npm run bench -- NAME... [--baseline COMMIT] [--runs N] [--json FILE]
NAME is one of ${names.join(', ')}
--baseline COMMIT  measures this commit too, at the same time; a directory with a built checkout works as well
--runs N           measures each version N times, by default 3, and 6 for contracts`)
  process.exitCode = 64
} else await compareVersions()

async function compareVersions(): Promise<void> {
  // Ctrl-C reaches the child processes too, but must not prevent this process from cleaning up after them.
  const interruption = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interruption.abort())
  const home = await mkdtemp(join(tmpdir(), 'windlass-bench-'))
  try {
    console.log(
      `${cpus().length} cores (${cpus()[0]?.model}), load ${loadavg()[0]?.toFixed(1)}, Node ${process.version}`,
    )
    const versions = [await presentVersion()]
    if (values.baseline !== undefined)
      versions.push(builtVersion(values.baseline) ?? (await versionAt(values.baseline, join(home, 'baseline'))))
    const results: Record<string, Measured> = {}
    for (const name of wanted) {
      const { measure, usesFixedPorts = false, defaultRuns = 3 }: BenchmarkModule = await import(`./${name}.ts`)
      const runs = wantedRuns ?? defaultRuns
      const measured: Measured = {}
      const measureOnce = async (version: Version): Promise<void> => {
        const directory = await mkdtemp(join(home, 'run-'))
        const figures = await measure({ version, directory, signal: interruption.signal })
        await rm(directory, { recursive: true })
        for (const [what, value] of Object.entries(figures)) {
          measured[what] ??= Object.fromEntries(versions.map((one) => [one.name, []]))
          measured[what][version.name]?.push(value)
        }
      }
      for (let run = 0; run < runs; run++)
        // Versions that run at the same time suffer alike from whatever else the machine does.
        if (usesFixedPorts) for (const version of versions) await measureOnce(version)
        else await Promise.all(versions.map(measureOnce))
      print(name, measured, runs)
      results[name] = measured
    }
    if (values.json !== undefined) await writeFile(values.json, `${JSON.stringify(results, null, 2)}\n`)
  } finally {
    await rm(home, { recursive: true, force: true })
  }
}

/** By what was measured and by version, one value for each run. */
type Measured = Record<string, Record<string, number[]>>

function print(name: string, measured: Measured, runs: number): void {
  console.log(`\n${name}: median and range of ${runs}`)
  for (const [what, byVersion] of Object.entries(measured)) {
    console.log(`  ${what}`)
    for (const [version, all] of Object.entries(byVersion))
      console.log(`    ${version.padEnd(10)} ${medianAndRange(all)}`)
    const [now = [], before] = Object.values(byVersion)
    if (before !== undefined)
      console.log(
        `    ${'ratio'.padEnd(10)} ${medianAndRange(now.map((value, run) => value / (before[run] ?? Number.NaN)))}`,
      )
  }
}
