import { expect, test } from 'vitest'
import { looksLikeMigration } from './post-hooks.ts'

test.each([
  ['run-airflow-migrations', 'airflow', true],
  ['sentry-db-init', 'sentry upgrade', true],
  ['shop-schema', './run', true],
  ['minio-setup', 'mc mb uploads', false],
  ['shop-after', 'bin/rails db:prepare', true],
  ['shop-after', 'alembic upgrade head', true],
  ['shop-post-upgrade', 'curl http://chat/deployed', false],
  ['shop-smoke-test', 'npm test', false],
  ['feedback-warm-cache', 'node warm.js', false],
])('the hook %s with the command `%s` looks like a migration: %s', (name, command, expected) => {
  const body = {
    metadata: { annotations: { 'helm.sh/hook': 'post-upgrade' } },
    spec: { template: { spec: { containers: [{ image: 'shop:2', command: command.split(' ') }] } } },
  }
  const job = { id: `batch/v1/Job/${name}-0123abcd`, component: 'shop', digest: '', needs: [], body }
  expect(looksLikeMigration({ ...job, phase: 'application' })).toBe(expected)
})
