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
