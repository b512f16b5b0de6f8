import { expect, test } from 'vitest'
import { checkStack, loadStack } from '../load/load-stack.ts'

test.each([
  [{ rerunOn: ['migrations'] }, []],
  [{ rerunOn: [], outputs: ['address'] }, []],
  [{ rerunOn: [] }, ['is empty, so the job would never get new code']],
  [{ rerunOn: ['reports'], schedule: '0 3 * * *' }, ['is not for a scheduled job']],
])('a job with %j has the errors %j', async (settings, errors) => {
  const components = { job: { kind: 'job', run: ['node', 'job.js'], ...settings }, watcher: { kind: 'watcher' } }
  const text = JSON.stringify({ name: 'shop', components })
  const { problems } = await checkStack({ path: 'stack.yaml', readFile: async () => text })
  expect(problems.filter(({ severity }) => severity === 'error').map(({ message }) => message)).toEqual(errors)
})

test.each([
  [{}, 0],
  [{ retries: 2 }, 2],
])('a job with %j has %i retries', async (settings, retries) => {
  const text = JSON.stringify({ name: 'shop', components: { job: { kind: 'job', run: ['migrate'], ...settings } } })
  const loaded = await loadStack({ path: 'stack.yaml', readFile: async () => text })
  expect(loaded).toMatchObject({ stack: { components: { job: { retries } } } })
})
