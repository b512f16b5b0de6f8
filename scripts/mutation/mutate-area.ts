/** mutate-area.ts AREA: runs Stryker in place, and prints each sampled mutant with its result. Start it only through `run`. */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { z } from 'zod'
import { areas } from './areas.ts'

const stryker = resolve('node_modules/.cache/stryker/node_modules')
const positionSchema = z.object({ line: z.int(), column: z.int() })
const mutantSchema = z.object({
  status: z.string(),
  replacement: z.string(),
  location: z.object({ start: positionSchema, end: positionSchema }),
})
const reportSchema = z.object({ files: z.record(z.string(), z.object({ mutants: z.array(mutantSchema) })) })

const [name = ''] = process.argv.slice(2)
const area = areas[name]
if (area === undefined) throw new Error(`There is no area "${name}". Use one of ${Object.keys(areas).join(', ')}.`)
if (process.env['MUTANTS'] === undefined) throw new Error('Use scripts/mutation/run, which provides the sandbox.')

const test = {
  include: globSync(area.tests.map((pattern) => `packages/${pattern}.test.ts`)),
  setupFiles: ['test/support/vitest/fixed-seed.ts', 'test/support/vitest/stop-simulations.ts'],
  experimental: { viteModuleRunner: false, nodeLoader: false },
  isolate: false,
  testTimeout: 180_000,
  hookTimeout: 180_000,
  expect: { poll: { timeout: 60_000 } },
}
const settings = {
  plugins: [`${stryker}/@stryker-mutator/vitest-runner/dist/src/index.js`, resolve('scripts/mutation/sample.ts')],
  testRunner: 'vitest',
  vitest: { configFile: 'mutation.config.js', pool: 'forks', related: false },
  checkers: ['sample'],
  mutate: area.sources.map((pattern) => `packages/${pattern}.ts`),
  // Most strings are the wording of messages.
  mutator: { excludedMutations: ['StringLiteral'] },
  inPlace: true,
  disableTypeChecks: false,
  concurrency: 1,
  dryRunTimeoutMinutes: 20,
  // A timeout counts as a kill, so a busy machine must not cause one.
  timeoutMS: 180_000,
  reporters: ['json', 'progress-append-only'],
  jsonReporter: { fileName: 'mutants.json' },
}
writeFileSync(
  settings.vitest.configFile,
  `import { FastestFirst } from './scripts/mutation/fastest-first.ts'
export default { cacheDir: '.vite', test: { ...${JSON.stringify(test)}, sequence: { sequencer: FastestFirst } } }`,
)
writeFileSync('stryker.config.json', JSON.stringify(settings))
execFileSync(process.execPath, [`${stryker}/.bin/stryker`, 'run'], { stdio: ['ignore', process.stderr, 'inherit'] })

const { files } = reportSchema.parse(JSON.parse(readFileSync(settings.jsonReporter.fileName, 'utf8')))
for (const [file, { mutants }] of Object.entries(files))
  for (const { status, replacement, location } of mutants) {
    if (status === 'CompileError' || status === 'Ignored') continue
    const range = [location.start, location.end].map(({ line, column }) => `${line}:${column}`).join('-')
    process.stdout.write(`${status} ${file}:${range} ${replacement.replaceAll(/\s+/g, ' ')}\n`)
  }
