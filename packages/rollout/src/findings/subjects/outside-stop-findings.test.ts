import { CodedError } from '@windlass/errors/coded-error'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { watched } from '../../../testing/watched-release.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { judgeHealth } from '../health.ts'
import type { ReleaseSnapshot } from '../snapshot.ts'
import { askClosedPorts } from './replaced-containers.ts'

const published = { 'port-80': '127.0.0.1:80' }

/** Returns a healthy release in which Docker has stopped the named replicas. */
async function stoppedThroughDocker(
  names: readonly string[],
  addresses: ObservedReplica['addresses'],
  replaced?: string,
) {
  const stack = await watched()
  const well = await stack.snapshot()
  const { resources, ...rest } = well.observation ?? expect.fail()
  const observation: Observation = {
    ...rest,
    resources: resources.map((resource) => {
      const { stopped, replicas = [] } = Object.groupBy(resource.replicas, ({ name }) =>
        names.includes(name) ? 'stopped' : 'replicas',
      )
      const replacementOf = (name: string) => (name === replaced ? { container: name, isRunning: true } : undefined)
      return {
        ...resource,
        replicas,
        stopped: stopped?.map((one) => ({
          ...one,
          addresses,
          isStoppedOutside: true,
          replacement: replacementOf(one.name),
        })),
      }
    }),
  }
  const health = (further: Partial<ReleaseSnapshot> = {}) => judgeHealth({ ...well, observation, ...further })
  return { stack, well, observation, health }
}

test.each([
  ['the only replica with a port', 'app-0', published, 'unhealthy'],
  ['a worker without a port', 'app-0', {}, 'degraded'],
  ['one of several replicas', 'node-0', published, 'degraded'],
])('a stop of %s through Docker', async (_, name, addresses, state) => {
  const { health } = await stoppedThroughDocker([name], addresses)
  expect(health().state).toBe(state)
})

test('a stop through Docker is an outage if a request needs the component', async () => {
  const { health } = await stoppedThroughDocker(['app-0'], {})
  const routes = [{ state: 'unserved', deadService: 'app', backends: ['app'] } as unknown as AskedRoute]
  expect(health({ routes }).state).toBe('unhealthy')
})

test('a replaced container does not hide the stop of another', async () => {
  const { health } = await stoppedThroughDocker(['app-0', 'node-0'], published, 'node-0')
  expect(health().reasons).toMatchObject([
    { state: 'unhealthy', reason: 'app-0 was stopped through Docker' },
    { state: 'degraded', reason: 'compose has replaced the containers of node' },
  ])
})

test.each([
  ['LOCAL_NOT_LISTENING', 'unhealthy'],
  ['LOCAL_CALL_FAILED', 'degraded'],
] as const)('a replaced container whose port gives %s is %s', async (code, state) => {
  const { stack, well, observation, health } = await stoppedThroughDocker(['app-0'], published, 'app-0')
  const target = Object.assign(stack.target, {
    call: () => Promise.reject(new CodedError(code, 'No answer.', { hint: 'None.' })),
  })
  const { rendered } = well.releases?.at(-1) ?? expect.fail()
  const context = { target, clock: stack.clock, signal: new AbortController().signal, rendered, observation }
  const closedPorts = await askClosedPorts(context)
  expect(health({ closedPorts }).state).toBe(state)
})
