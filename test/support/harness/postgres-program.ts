import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The three sums that every transaction of pgbench keeps equal. */
export const pgbenchSums = `select (select sum(abalance) from pgbench_accounts), (select sum(bbalance) from pgbench_branches),
  (select sum(delta) from pgbench_history)`

/** Describes the PostgreSQL of the PATH as a program. It refuses root, so root gets wrappers in `directory` that rename it. */
export function postgresProgram(directory: string, port: number) {
  const wrappers = join(directory, 'bin')
  mkdirSync(wrappers)
  for (const name of process.getuid?.() === 0 ? ['initdb', 'postgres'] : []) {
    const path = execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim()
    const script = `#!/bin/sh\nexec unshare --user --map-user=nobody --map-group=65534 ${path} "$@"\n`
    writeFileSync(join(wrappers, name), script, { mode: 0o755 })
  }
  const start = '[ -d "$PGDATA" ] || initdb -U owner -E UTF8 --no-sync; exec postgres -k /tmp -c fsync=off'
  return {
    kind: 'database',
    run: ['sh', '-c', start],
    directory: 'bin',
    ports: { sql: port },
    stopSignal: 'SIGINT',
    env: {
      PATH: `${wrappers}:${process.env['PATH']}`,
      PGDATA: '$(WINDLASS_DATA_DIR)/cluster',
      PGHOST: '/tmp',
      PGPORT: String(port),
      PGUSER: 'owner',
      PGDATABASE: 'postgres',
    },
  }
}
