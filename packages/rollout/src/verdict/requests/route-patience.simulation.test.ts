import { describe, expect, test } from 'vitest'
import { type ApiCall, type MachineOptions, simulatedMachine } from '../../../testing/simulated-machine.ts'

type Answer = number | { status: number; body: string }

const wrongBody = { status: 200, body: 'nothing' }
const within = (least: number, most: number) => expect.toSatisfy((seconds) => seconds >= least && seconds <= most)

async function deployAnswering(answer: Answer, options: MachineOptions, forMs = Number.POSITIVE_INFINITY) {
  const respond = ({ version, ageMs }: ApiCall) => (version === 2 && ageMs < forMs ? answer : 200)
  return (await simulatedMachine(respond, options)).deploy()
}

describe.each([false, true])('in a cluster: %s', (isCluster) => {
  test.each<[Answer, MachineOptions['timeouts'], number]>([
    [500, {}, 30],
    [wrongBody, {}, 30],
    [500, { patienceSeconds: 5 }, 5],
    [500, { patienceSeconds: 100 }, 100],
    [500, { observeSeconds: 300 }, 30],
    [500, { observeSeconds: 0 }, 30],
  ])(
    'a single replica that answers %j, with the timeouts %j, is undone after %i s',
    async (answer, timeouts, seconds) => {
      expect(await deployAnswering(answer, { isCluster, timeouts })).toMatchObject({
        result: { state: 'rolled-back', release: { paragraph: expect.stringContaining('timeouts.patienceSeconds') } },
        undoneAfterSeconds: within(seconds, seconds + 4),
      })
    },
  )

  test('the reported outage lasts until the rollback has restored the route', async () => {
    const { result, errorSeconds } = await deployAnswering(500, { isCluster, evidenceMs: 8_000 })
    const outage = { route: 'http://shop.test/items', seconds: within(errorSeconds - 2, errorSeconds + 2) }
    const testRequests = { outages: expect.arrayContaining([expect.objectContaining(outage)]) }
    expect(result).toMatchObject({ state: 'rolled-back', verdict: { testRequests } })
  })

  test('a program with one worker and slow pages is not overloaded by the test requests', async () => {
    const { result } = await deployAnswering(200, { isCluster, replicas: 2, workMs: 900 })
    expect(result).toMatchObject({ verdict: { outcome: 'verified', testRequests: { failed: 0 } } })
  })

  test('a version that recovers within the patience stays', async () => {
    expect(await deployAnswering(500, { isCluster }, 27_000)).toMatchObject({ result: { state: 'deployed' } })
  })

  test('the time limit of the command ends the patience', async () => {
    const timeouts = { patienceSeconds: 300, observeSeconds: 0 }
    const respond = ({ version, path }: ApiCall) => (version === 2 && path === '/items' ? 500 : 200)
    const machine = await simulatedMachine(respond, { isCluster, timeouts, timeoutMs: 40_000 })
    expect(await machine.deploy()).toMatchObject({
      result: { state: 'rolled-back' },
      undoneAfterSeconds: within(39, 44),
    })
  })

  test('the patience counts from the first wrong response', async () => {
    const respond = ({ version, ageMs }: ApiCall) => (version === 2 && ageMs > 15_000 ? 500 : 200)
    expect(await (await simulatedMachine(respond, { isCluster })).deploy()).toMatchObject({
      result: { state: 'rolled-back' },
      undoneAfterSeconds: within(45, 49),
    })
  })

  test.each([502, 503])('a slow start with %i is waited for beyond the patience', async (status) => {
    const recovered = { route: 'http://shop.test/items', seconds: within(44, 48), isOngoing: undefined }
    const testRequests = { outages: expect.arrayContaining([recovered]) }
    const { result } = await deployAnswering(status, { isCluster }, 45_000)
    expect(result).toMatchObject({ state: 'deployed', verdict: { testRequests } })
  })

  test('the patience begins only once a callee is ready', async () => {
    const options = { isCluster, callee: { readyAfterMs: 50_000, hasProbe: true } }
    expect(await deployAnswering(500, options, 75_000)).toMatchObject({ result: { state: 'deployed' } })
    expect(await deployAnswering(500, options)).toMatchObject({ undoneAfterSeconds: within(80, 84) })
  })

  test('a restarted callee without a probe gets the observation period and a minute', async () => {
    const options = { isCluster, callee: { readyAfterMs: 500, hasProbe: false } }
    expect(await deployAnswering(500, options, 75_000)).toMatchObject({ result: { state: 'deployed' } })
    expect(await deployAnswering(500, options)).toMatchObject({ undoneAfterSeconds: within(80, 84) })
  })

  test.each([
    [true, 50],
    [false, 30],
  ])('without a probe, and with `migrates: %s`, a backend may answer 500 for %i s', async (migrates, seconds) => {
    const options = { isCluster, hasProbe: false, settings: { migrates } }
    const outages = expect.arrayContaining([
      { route: 'http://shop.test/items', seconds: expect.any(Number), isOngoing: undefined },
    ])
    expect(await deployAnswering(500, options, (seconds - 4) * 1_000)).toMatchObject({
      result: { state: 'deployed', verdict: { testRequests: { outages } } },
    })
    const { seconds: tookSeconds, undoneAfterSeconds } = await deployAnswering(500, options)
    expect(migrates ? tookSeconds : undoneAfterSeconds).toEqual(within(seconds, seconds + 4))
  })

  test('a release that must stay reports its failure after the patience', async () => {
    expect(await deployAnswering(500, { isCluster, settings: { migrates: true } })).toMatchObject({
      result: { state: 'deployed', verdict: { outcome: 'failed' } },
      seconds: within(30, 34),
    })
  })
})

test('a release that must stay completes its plan, although its patience has ended', async () => {
  const options = { settings: { migrates: true }, timeouts: { patienceSeconds: 5 } }
  expect(await deployAnswering(500, options)).toMatchObject({
    result: { state: 'deployed', verdict: { outcome: 'failed' } },
    seconds: within(20, 24),
  })
})

test('a first pod has clients, and gets only the patience', async () => {
  expect(await deployAnswering(500, { isCluster: true, replicas: 2 })).toMatchObject({
    result: { state: 'rolled-back' },
    undoneAfterSeconds: within(30, 34),
  })
})

test('a first replica without clients may warm up for the observation period too', async () => {
  expect(await deployAnswering(500, { replicas: 2 }, 45_000)).toMatchObject({ result: { state: 'deployed' } })
  expect(await deployAnswering(500, { replicas: 2 })).toMatchObject({
    undoneAfterSeconds: within(50, 54),
    errorSeconds: 0,
  })
})
