/** The time that a release directory with 5,000 source files adds to a deploy, without the user's own commands. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf, type Version } from './measure/version.ts'

export const usesFixedPorts = true

const server = `require('node:http').createServer((_, response) => response.end()).listen(process.env.WINDLASS_HTTP_PORT)\n`
/** From then on, each deploy also prunes a directory. */
const warmUpDeploys = 5
const measuredDeploys = 5

export const measure: Benchmark = async ({ version, directory }) => {
  const buildLog = join(directory, 'builds')
  const prepare = [['sh', '-c', `echo >>'${buildLog}'`]]
  await using plain = project(version, join(directory, 'plain'), { files: 0, port: 8090 })
  await using large = project(version, join(directory, 'large'), { files: 5_000, port: 8091, prepare })
  const added: { seconds: number; cpuSeconds: number }[] = []
  for (let edit = 0; edit < warmUpDeploys + measuredDeploys; edit++) {
    const [base, built] = [await plain.deploy(edit), await large.deploy(edit)]
    added.push({ seconds: built.seconds - base.seconds, cpuSeconds: built.cpuSeconds - base.cpuSeconds })
  }
  const builds = statSync(buildLog).size
  await large.windlass('deploy')
  const pruning = added.slice(warmUpDeploys)
  return {
    'added to the first deploy, s': added[0]?.seconds ?? Number.NaN,
    'added to a deploy that also prunes, s': median(pruning.map(({ seconds }) => seconds)),
    'CPU time added to that deploy, s': median(pruning.map(({ cpuSeconds }) => cpuSeconds)),
    'builds of a deploy without changes': statSync(buildLog).size - builds,
  }
}

/** Creates a Git checkout with one service, and source files of 4 KB each. */
function project(
  version: Version,
  directory: string,
  { files, port, prepare }: { readonly files: number; readonly port: number; readonly prepare?: string[][] },
) {
  mkdirSync(directory)
  for (let index = 0; index < files; index++) {
    const folder = join(directory, 'src', `part-${Math.floor(index / 20)}`)
    mkdirSync(folder, { recursive: true })
    writeFileSync(join(folder, `${index}.js`), `// ${index}`.padEnd(4_000))
  }
  const api = { kind: 'service', prepare, run: [process.execPath, 'server.js'], ports: { http: port } }
  writeFileSync(join(directory, 'windlass.yaml'), JSON.stringify({ name: 'bench', components: { api } }))
  execFileSync('sh', ['-c', 'git init --quiet && git add . && sync -f .'], { cwd: directory })
  const windlass = (...words: readonly string[]) =>
    runProgram({ command: process.execPath, args: [programOf(version, 'windlass'), ...words], directory })
  return {
    windlass,
    deploy(edit: number) {
      writeFileSync(join(directory, 'server.js'), `${server}// ${edit}\n`)
      return windlass('deploy')
    },
    [Symbol.asyncDispose]: async () => void (await windlass('down', '--yes', '--volumes')),
  }
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN
}
