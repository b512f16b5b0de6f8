export const psql = ['psql', '-h', '/tmp', '-U', 'postgres', '-Atc']
export const resources = { requests: { cpu: '10m', memory: '64Mi' }, limits: { cpu: '1', memory: '512Mi' } }

/** A database with the real PostgreSQL. */
export const postgres = {
  kind: 'database',
  image: 'postgres:15',
  dataPath: '/var/lib/postgresql/data',
  ports: { sql: 5432 },
  env: { POSTGRES_PASSWORD: 'for-tests' },
  pod: { user: 999 },
  storage: { size: '1Gi', reclaim: 'Delete' },
  resources,
}

/** Precedes a command that needs the database. After a restore its port is open while it still replays its log. */
export const onceRecovered = [
  'sh',
  '-c',
  'until pg_isready -q -h /tmp -U postgres; do sleep 0.2; done; exec "$@"',
  'sh',
]
