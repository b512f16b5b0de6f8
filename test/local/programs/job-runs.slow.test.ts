import { expect, test } from 'vitest'
import { Place } from '../../support/harness/place.ts'
import { programProject, serverAnswering } from '../../support/harness/program-project.ts'

/** A service, and a job `pay` that logs its version and its secret on every run. */
function payingProject(place: Place, settings: object = {}) {
  const project = programProject(place)
  const secretEnv = { KEY: { from: 'env' } }
  const pay = { kind: 'job', run: ['sh', 'pay.sh'], files: ['pay.sh', '.env'], secretEnv, ...settings }
  const writeJob = (version: number, exitCode = 0) =>
    place.write('pay.sh', `echo ${version}-$KEY >>${place.directory}/payments.log; exit ${exitCode}`)
  place.write('api/main.js', serverAnswering('1'))
  place.write('.env', 'KEY=first\n')
  writeJob(1)
  project.describe({}, { pay })
  return { ...project, pay, writeJob, payments: () => place.read('payments.log').trim().split('\n') }
}

test.each([
  [{}, 1],
  [{ retries: 1 }, 2],
])('a failing job with %j runs %i times', async (settings, runs) => {
  await using place = await Place.make()
  const { windlass, writeJob, payments } = payingProject(place, settings)
  writeJob(1, 1)
  expect(await windlass('deploy')).toMatch(/^3 /)
  expect(payments()).toHaveLength(runs)
})

test('a finished job runs again only for a new version, or by name', async () => {
  await using place = await Place.make()
  const { windlass, describe, pay, writeJob, payments } = payingProject(place)
  await windlass('deploy')
  expect(await windlass('restart')).toMatch(/^0 .*only by name: `windlass restart pay`/s)
  place.write('.env', 'KEY=second\n')
  expect(await windlass('deploy')).toMatch(/^0 /)
  describe({}, { pay: { ...pay, retries: 2 } })
  expect(await windlass('deploy')).toMatch(/^0 /)
  await windlass('down --yes')
  place.write('.env', 'KEY=third\n')
  expect(await windlass('up --detach')).toMatch(/^0 /)
  expect(payments()).toEqual(['1-first'])

  await windlass('restart pay')
  writeJob(2)
  await windlass('deploy')
  expect(await windlass('rollback')).toMatch(/^0 .*that skipped pay/s)
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(payments()).toEqual(['1-first', '1-third', '2-third'])
})

test('a job that has finished in a failed release does not run again with the correction', async () => {
  await using place = await Place.make()
  const { windlass, describe, pay, writeJob, payments } = payingProject(place)
  await windlass('deploy')
  writeJob(2)
  const failing = { kind: 'job', run: ['false'], files: [], needs: ['pay'] }
  describe({}, { pay, failing })
  expect(await windlass('deploy')).toMatch(/^3 /)
  describe({}, { pay })
  expect(await windlass('deploy')).toMatch(/^0 /)
  expect(payments()).toEqual(['1-first', '2-first'])
})

test('a rollback runs a job with `migrates: false`', async () => {
  await using place = await Place.make()
  const { windlass, writeJob, payments } = payingProject(place, { migrates: false })
  await windlass('deploy')
  writeJob(2)
  await windlass('deploy')
  expect(await windlass('rollback')).toMatch(/^0 /)
  await expect.poll(payments).toEqual(['1-first', '2-first', '1-first'])
})
