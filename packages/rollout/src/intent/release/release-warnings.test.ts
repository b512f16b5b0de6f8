import type { Component } from '@windlass/stack/component'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { chainGate, stackOf, workload } from '../../../testing/simulated-release.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import { impatientProbes } from './release-warnings.ts'

function release(described: object, container: object): DescribedRelease {
  const body = { spec: { template: { spec: { containers: [{ name: 'main', ...container }] } } } }
  const node = { ...simulatedResource({ id: 'sim/node', body: goodBody }), body }
  const rendered = { resources: [node], workloads: [{ ...workload(node, 1), gates: [chainGate] }] }
  return { rendered, description: { ...stackOf({}), components: { node: described as Component } } }
}

const adopted = { kind: 'manifests' }
const patient = { startupProbe: { failureThreshold: 8_640 }, livenessProbe: {} }

test.each([
  [['livenessProbe fails for 35 s'], adopted, { livenessProbe: { initialDelaySeconds: 5 } }],
  [['startupProbe fails for 600 s'], adopted, { ...patient, startupProbe: { failureThreshold: 60 } }],
  [[], adopted, patient],
  [[], adopted, { image: 'old', livenessProbe: {} }],
  [['`probes.live` fails for 30 s'], { kind: 'chain', probes: { live: {} } }, patient],
  [[], { kind: 'chain', probes: { live: {}, startup: {} } }, patient],
])('warns %j of %j with %j', (words, described, container) => {
  const wanted = release(described, { image: 'new', ...container })
  expect(impatientProbes(wanted, release(described, { image: 'old' }))).toEqual(
    words.map((part) => expect.stringContaining(part)),
  )
})
