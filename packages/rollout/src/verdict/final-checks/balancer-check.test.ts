import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { deployOptions } from '../../../testing/simulated-release.ts'
import { simulate } from '../../../testing/simulation.ts'
import { ChangeTimeline } from '../change-timeline.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { balancersRespond } from './balancer-check.ts'

function object(id: string, spec: object): Resource {
  return { id, component: 'shop', phase: 'application', needs: [], digest: '', body: { spec } }
}

const labels = { app: 'api' }
const service = object('v1/Service/api', { type: 'LoadBalancer', selector: labels })
const api = [service, object('apps/v1/Deployment/api', { template: { metadata: { labels } } })]
const checks = [{ request: { get: '/' }, services: [{ name: 'api', ports: [{ port: 80 }] }] }]

interface Edit {
  readonly policies: readonly object[]
  readonly formerPolicies?: readonly object[]
  /** The field of the Service that the release changes. */
  readonly serviceField?: string
}

/** Judges a release after which the load balancer of the API no longer responds. */
async function resultOfSilence({ policies, formerPolicies = [], serviceField = 'metadata.labels' }: Edit) {
  const { target, clock, world } = simulate()
  const objectsOf = (specs: readonly object[]) =>
    specs.map((spec, index) => object(`networking.k8s.io/v1/NetworkPolicy/${index}`, spec))
  const before = { resources: [...api, ...objectsOf(formerPolicies)] }
  const rendered = { resources: [...api, ...objectsOf(policies)], workloads: [] }
  const edit = ({ id }: Resource, path: string) => ({ kind: 'apply', resource: id, difference: [{ path }] })
  const operations = [edit(service, serviceField), ...objectsOf(policies).map((policy) => edit(policy, 'spec'))]
  let response: object = { kind: 'answer' }
  const run = {
    ...deployOptions({ target, clock, rendered }),
    target: {
      ...target,
      services: { ...target.services, loadBalancerHost: async () => '192.0.2.1' },
      routes: { callRoute: async () => response },
    },
    stage: 'release',
    plan: { rendered, operations },
    description: { components: {}, checkedWorkloads: [{ name: 'shop', checks }] },
    before,
    previous: { rendered: before },
  } as unknown as VerifiedRun
  const timeline = new ChangeTimeline(run.plan, clock.nowMs())
  const check = await balancersRespond.start(run, { timeline, failEarly: async () => undefined })
  response = { kind: 'silent', detail: 'timed out' }
  return check.finish(async () => world.observe())
}

const ofApi = { podSelector: { matchLabels: labels } }
const ofDatabase = { podSelector: { matchLabels: { app: 'db' } } }
const fromRange = { ingress: [{ from: [{ ipBlock: { cidr: '192.0.2.0/24' } }] }] }

test.each<[string, Edit]>([
  ['closes its pods', { policies: [ofApi] }],
  ['closes its pods, while its annotations change', { policies: [ofApi], serviceField: 'metadata.annotations.note' }],
  ['closes its pods, while other pods admit a range', { policies: [ofApi, { ...ofDatabase, ...fromRange }] }],
  ['no longer selects its pods', { policies: [ofDatabase], formerPolicies: [ofApi] }],
])('a silent load balancer fails a release whose policy %s', async (_, edit) => {
  expect(await resultOfSilence(edit)).toMatchObject([{ state: 'failed' }])
})

test.each<[string, Edit]>([
  ['is for other pods', { policies: [ofDatabase] }],
  ['only limits egress', { policies: [{ ...ofApi, policyTypes: ['Egress'] }] }],
  ['admits a range', { policies: [{ ...ofApi, ...fromRange }] }],
])('a silent load balancer is not blamed on a policy that %s', async (_, edit) => {
  expect(await resultOfSilence(edit)).toMatchObject([{ state: 'inconclusive' }])
})
