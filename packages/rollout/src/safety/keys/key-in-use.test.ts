import { expect, test } from 'vitest'
import { SimulatedCosmos } from '../../../testing/simulated-cosmos.ts'
import { updateBaseline } from '../../gates/baseline-record.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { keyInUse } from './key-in-use.ts'

test.each([
  [{ runningSigns: false, stoppedSigns: false, earlierKey: 'KEY' }, false],
  [{ runningSigns: false, stoppedSigns: true, earlierKey: 'KEY' }, true],
  [{ runningSigns: true, stoppedSigns: false, earlierKey: 'KEY' }, true],
  [{ runningSigns: false, stoppedSigns: false, earlierKey: 'OTHER' }, true],
])('only an old pair that denies its key may share it; %j is refused: %s', async (pair, isRefused) => {
  const chain = new SimulatedCosmos()
  await chain.up()
  const { changeContext } = chain
  const nodes = { 'a-0': { id: pair.earlierKey }, 'b-0': { id: 'KEY' } }
  await updateBaseline(changeContext.target.records, changeContext.signal, () => ({ nodes }))
  const [release] = await chain.simulation.releases()
  const gate = chainGateOf(release?.rendered.workloads[0])
  const workloads = Object.entries({ a: pair.runningSigns, b: pair.stoppedSigns }).map(([component, signs]) => ({
    component,
    resource: `sim/${component}`,
    gates: [{ ...gate, custom: { ...gate?.custom, signs } }],
  }))
  const operations = [{ kind: 'start-replicas', resource: 'sim/b', replicas: [{ name: 'b-0' }] }]
  const facts = { changeContext, situation: {}, plan: { operations, rendered: { workloads } } }
  const refusal = expect.objectContaining({
    code: 'WINDLASS_KEY_SIGNS',
    hint: expect.stringMatching(/^Stop a-0 first/),
  })
  expect(await keyInUse.riskOf(facts as unknown as ChangeFacts)).toEqual(isRefused ? refusal : undefined)
})
