import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Writes an API with a PostgreSQL, its migrations and a worker. Both tools run these files. */
export async function writeApplication(directory: string): Promise<void> {
  await mkdir(join(directory, 'app/migrations'), { recursive: true })
  const files = {
    '.gitignore': 'node_modules\n',
    'app/package.json': JSON.stringify({ name: 'app', dependencies: { pg: '8' } }),
    'app/migrate.js': migrate,
    'app/worker.js': worker,
    'app/migrations/1.sql': 'create table if not exists visits (at timestamptz)',
  }
  for (const [name, text] of Object.entries(files)) await writeFile(join(directory, name), text)
  await writeServer(directory, { version: 1, status: 200 })
}

/** Writes the API. Its probe passes in any case, while `/visits` answers with the status and the version. */
export function writeServer(directory: string, { version, status }: { version: number; status: number }) {
  const server = `const pool = new (require('pg').Pool)().on('error', () => {})
const server = require('http').createServer((request, response) => {
  if (request.url === '/ready') return response.end()
  pool.query('select max(at) from visits').then(
    () => response.writeHead(${status}).end('${version}'),
    () => response.writeHead(500).end(),
  )
})
server.listen(process.env.WINDLASS_HTTP_PORT ?? process.env.PORT, '127.0.0.1')
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => server.close(() => process.exit()))`
  return writeFile(join(directory, 'app/server.js'), server)
}

const migrate = `const fs = require('fs')
const pool = new (require('pg').Pool)()
pool.query(fs.readdirSync('migrations').map((name) => fs.readFileSync('migrations/' + name)).join(';')).then(() => pool.end())`

const worker = `const pool = new (require('pg').Pool)().on('error', () => {})
setInterval(() => pool.query('insert into visits values (now())').catch(() => {}), 1000)
process.on('SIGTERM', () => process.exit())`

export const build = ['npm', 'ci', '--prefer-offline', '--no-audit', '--no-fund']

/** Adds about 220 MB to the database. */
export const fillSql = `create table transfers as select n, encode(sha256(int4send(n)), 'hex') as hash, sha256(int4send(-n)) as topic
  from generate_series(1, 1600000) as n`
