import { expect, test } from 'vitest'
import { type ApiCall, type MachineOptions, simulatedMachine } from '../../../testing/simulated-machine.ts'

test.each<[string, MachineOptions, number]>([
  ['one replica', { replicas: 1 }, 20],
  ['two replicas', { replicas: 2 }, 25],
  ['four replicas', { replicas: 4 }, 25],
  ['two replicas and a short period', { replicas: 2, timeouts: { observeSeconds: 3 } }, 6],
  ['two replicas of a signer', { replicas: 2, settings: { signs: true } }, 40],
  ['two replicas of a worker', { replicas: 2, workers: 2 }, 40],
])(
  'a good release with a migration, a worker and %s is observed no longer than it must be',
  async (_, options, waitSeconds) => {
    const { deploy } = await simulatedMachine(() => 200, options)
    const unobserved = await simulatedMachine(() => 200, { ...options, timeouts: { observeSeconds: 0 } })
    const { result, seconds } = await deploy()
    expect(result).toMatchObject({ verdict: { outcome: 'verified' } })
    expect(Math.abs(seconds - (await unobserved.deploy()).seconds - waitSeconds)).toBeLessThan(1.5)
  },
)

test('real clients count from the admission of the first replica, and none gets an error', async () => {
  const { result } = await (await simulatedMachine(() => 200, { replicas: 2 })).deploy()
  const after = { requests: expect.toSatisfy((requests) => requests >= 250), failed: 0 }
  expect(result).toMatchObject({ verdict: { testRequests: { failed: 0, clients: [{ after }] } } })
})

test.each([2, 4])('old replicas do not dilute the errors of real clients among %i replicas', async (replicas) => {
  const respond = ({ version, path }: ApiCall) => (version === 2 && path === '/cart' ? 500 : 200)
  const { result } = await (await simulatedMachine(respond, { replicas })).deploy()
  expect(result).toMatchObject({ verdict: { outcome: 'failed', unverified: [{ kind: 'client-errors' }] } })
})

test('errors that only the old replicas give during the rollout are reported, and do not blame the new version', async () => {
  let hasNewVersion = false
  const respond = ({ version, path }: ApiCall) => {
    hasNewVersion ||= version === 2
    return hasNewVersion && version === 1 && path === '/cart' ? 500 : 200
  }
  const { result } = await (await simulatedMachine(respond, { replicas: 2 })).deploy()
  const notes = [expect.stringContaining('while both versions served')]
  expect(result).toMatchObject({ verdict: { outcome: 'verified', testRequests: { notes } } })
})
