/**
 * Time of `windlass backup` with the preset for PostgreSQL, beside `pg_dump | restic backup --stdin`, and its memory for two
 * sizes. Needs Linux, restic, and PostgreSQL's programs on the PATH.
 */
import { execFile } from 'node:child_process'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { postgresProgram } from '../test/support/harness/postgres-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const sizesMiB = [256, 1024]
/** In a dump, a row of two numbers and two hashes takes 149 bytes. */
const rowsPerMiB = Math.ceil(2 ** 20 / 149)
const password = 'for-benchmarks'

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const port = await freePortRange(2)
  const db = postgresProgram(directory, port)
  const copies = { to: join(directory, 'copies'), password: { from: 'env', variable: 'RESTIC_PASSWORD' } }
  const repository = join(copies.to, 'bench-db-backup')
  const env = { ...process.env, ...db.env, RESTIC_PASSWORD: password, RESTIC_REPOSITORY: repository }
  const run = (file: string, ...words: string[]) => promisify(execFile)(file, words, { cwd: directory, env })
  const shell = (script: string) => run('bash', '-eo', 'pipefail', '-c', script)
  const windlass = (...words: string[]) => run(process.execPath, programOf(version, 'windlass'), ...words)

  /** Each attempt gets an empty repository, so that restic finds nothing to deduplicate. */
  async function attempt(start: () => ReturnType<typeof run>) {
    signal.throwIfAborted()
    await rm(repository, { recursive: true, force: true })
    await run('restic', 'init')
    const beganMs = performance.now()
    const running = start()
    let peakMiB = 0
    const timer = setInterval(async () => {
      peakMiB = Math.max(await residentMiB(String(running.child.pid)), peakMiB)
    }, 250)
    await running.finally(() => clearInterval(timer))
    return { seconds: (performance.now() - beganMs) / 1000, peakMiB }
  }

  const components = {
    db: { ...db, backup: { method: 'copy', preset: 'postgres', schedule: '0 0 29 2 *', copies } },
    watcher: { kind: 'watcher', ports: { api: port + 1 } },
  }
  await writeFile(join(directory, 'windlass.yaml'), JSON.stringify({ name: 'bench', components }))
  const figures: Record<string, number> = {}
  try {
    await windlass('up', '--detach')
    await shell('until pg_isready; do sleep 0.2; done')
    for (const [index, sizeMiB] of sizesMiB.entries()) {
      const [first, last] = [sizesMiB[index - 1] ?? 0, sizeMiB].map((size) => 10_000_000 + size * rowsPerMiB)
      const create = `create unlogged table transfers_${index} as
        select n, n / 100 as block, encode(sha256(int4send(n)), 'hex') as hash, sha256(int4send(-n)) as topic
        from (select generate_series(${first}, ${last}) as n) numbers`
      await run('psql', '-c', create, '-c', 'vacuum (freeze, analyze)', '-c', 'checkpoint')
      const piped = await attempt(() => shell('pg_dump | restic backup --stdin --quiet'))
      const own = await attempt(() => windlass('backup'))
      figures[`${sizeMiB} MiB: pg_dump and restic, s`] = piped.seconds
      figures[`${sizeMiB} MiB: windlass backup, s`] = own.seconds
      figures[`${sizeMiB} MiB: ratio`] = own.seconds / piped.seconds
      figures[`${sizeMiB} MiB: memory of the command and its children, MiB`] = own.peakMiB
    }
  } finally {
    await windlass('down', '--yes', '--volumes')
  }
  return figures
}

/** Adds up the resident memory of a process and all its descendants. */
async function residentMiB(pid: string): Promise<number> {
  const read = (path: string) => readFile(`/proc/${pid}/${path}`, 'utf8').catch(() => '')
  let total = Number(/VmRSS:\s*(\d+)/.exec(await read('status'))?.[1] ?? 0) / 1024
  for (const thread of await readdir(`/proc/${pid}/task`).catch(() => []))
    for (const child of (await read(`task/${thread}/children`)).match(/\d+/g) ?? []) total += await residentMiB(child)
  return total
}
