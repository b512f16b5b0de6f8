import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { localPort } from '../../packages/stack/src/replicas.ts'
import { postgresProgram } from '../../test/support/harness/postgres-program.ts'
import { build, writeServer } from './application.ts'

/** A tool that runs the application in a directory, and serves it on the first of its ports. */
export interface Tool {
  /** Runs a program with the variables that reach the database. Throws if it fails. */
  run(file: string, ...words: readonly string[]): Promise<{ readonly stdout: string; readonly stderr: string }>
  /** Starts everything with the files on disk, for the first time or after a power cut. */
  up(): Promise<unknown>
  /** Returns all that the deploy has printed, even if it has failed. */
  deploy(settings: { readonly replicas: number; readonly migratesAtStart?: boolean }): Promise<string>
  rollBack(version: number): Promise<unknown>
  down(): Promise<unknown>
}

/** The offsets of the ports, after the one for clients. */
const offsets = { https: 1, db: 2, watcher: 3, api: 4 }
export const portCount = localPort(offsets.api, 1) + 1

function runnerIn(directory: string, variables: object): Tool['run'] {
  const env = { ...process.env, ...variables, NO_COLOR: '1', BENCHMARK_DIRECTORY: directory }
  return (file, ...words) => promisify(execFile)(file, words, { cwd: directory, env })
}

export function windlassTool(directory: string, port: number, program: string): Tool {
  const db = postgresProgram(directory, port + offsets.db)
  const { PATH: _, PGDATA: __, ...env } = db.env
  const run = runnerIn(directory, { ...env, COPIES_PASSWORD: 'for-benchmarks' })
  const windlass = (...words: readonly string[]) => run(process.execPath, program, ...words)
  const describe = ({ replicas, migratesAtStart }: Parameters<Tool['deploy']>[0]) => {
    const app = { directory: 'app', prepare: [build], needs: ['db'], env }
    const copies = { to: join(directory, 'copies'), password: { from: 'env', variable: 'COPIES_PASSWORD' } }
    const rerunOn = ['migrations', 'package-lock.json']
    const components = {
      db: { ...db, backup: { method: 'copy', preset: 'postgres', schedule: '0 0 29 2 *', copies } },
      migrate: { ...app, kind: 'job', run: ['node', 'migrate.js'], before: ['api', 'worker'], rerunOn },
      api: {
        ...app,
        kind: 'service',
        run: ['node', 'server.js'],
        replicas,
        migrates: migratesAtStart,
        ports: { http: port + offsets.api },
        healthPath: '/ready',
        checks: [{ get: '/visits' }],
      },
      worker: { ...app, kind: 'service', run: ['node', 'worker.js'] },
      entry: {
        kind: 'ingress',
        host: 'localhost',
        listen: { address: '127.0.0.1', http: port, https: port + offsets.https },
        routes: [{ component: 'api', port: 'http' }],
      },
      watcher: { kind: 'watcher', ports: { api: port + offsets.watcher } },
    }
    return writeFile(join(directory, 'windlass.yaml'), JSON.stringify({ name: 'bench', components }))
  }
  return {
    run,
    up: () => describe({ replicas: 2 }).then(() => windlass('up', '--detach')),
    async deploy(settings) {
      await describe(settings)
      const { stdout, stderr } = await windlass('deploy').catch((failed) => failed)
      return stdout + stderr
    },
    rollBack: () => windlass('rollback'),
    down: () => windlass('down', '--yes', '--volumes'),
  }
}

/** Deploys as a script around pm2 does: it builds, migrates and reloads. Its rollback needs no build. */
export function pm2Tool(directory: string, port: number): Tool {
  const db = postgresProgram(directory, port + offsets.db)
  const variables = { ...db.env, PGDATA: join(directory, 'data'), PM2_HOME: join(directory, '.pm2'), PORT: port }
  const run = runnerIn(directory, variables)
  const inApp = (script: string) => run('sh', '-ec', `cd app; ${script}`)
  const migrate = `${build.join(' ')}; until pg_isready; do sleep 0.1; done; node migrate.js`
  return {
    run,
    async up() {
      await run('pm2', 'start', 'sh', '--name', 'db', '--', ...db.run.slice(1))
      await inApp(`${migrate}; pm2 start server.js -i 2; pm2 start worker.js`)
    },
    async deploy({ replicas }) {
      const scale = `[ $(pm2 pid server | wc -w) = ${replicas} ] || pm2 scale server ${replicas}`
      return (await inApp(`${migrate}; ${scale}; pm2 reload server worker`)).stdout
    },
    rollBack: (version) => writeServer(directory, { version, status: 200 }).then(() => inApp('pm2 reload server')),
    down: () => run('pm2', 'kill'),
  }
}
