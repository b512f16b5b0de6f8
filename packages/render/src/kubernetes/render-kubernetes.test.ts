import type { ComponentOf } from '@windlass/stack/component'
import type { IDeployment, IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IConfigMap, ILimitRange, IResourceQuota, IService } from 'kubernetes-models/v1'
import { describe, expect, it } from 'vitest'
import type { KubernetesObject } from '../object/object.ts'
import { stackOf } from './monitoring/testing/test-stacks.ts'
import { renderKubernetes, renderObjects } from './render-kubernetes.ts'

type Components = Parameters<typeof stackOf>[0]

function rendered<T extends KubernetesObject>(components: Components, kind: string, name: string, mesh?: 'istio'): T {
  const stack = { ...stackOf(components), ...(mesh && { mesh }) }
  const found = renderObjects({ stack }).find(({ object }) => object.kind === kind && object.metadata.name === name)
  if (found === undefined) throw new Error(`there is no ${kind} ${name}`)
  return found.object as T
}

const web = { kind: 'service', image: 'ghcr.io/example/web:1', ports: { http: 8080 } }

/** The `needs` of the only object whose id matches, without the namespace. */
function needsOf(components: Components, id: RegExp): readonly string[] {
  const found = renderKubernetes({ stack: stackOf(components) }).resources.filter((resource) => id.test(resource.id))
  expect(found).toHaveLength(1)
  return found.flatMap(({ needs }) => needs).filter((need) => !need.startsWith('v1/Namespace/'))
}

describe('the order of objects', () => {
  it('puts an autoscaler after its workload, which may have to wait for others', () => {
    const scaled = { ...web, autoscaling: { maxReplicas: 5 } }
    expect(needsOf({ web: scaled }, /HorizontalPodAutoscaler/)).toEqual(['apps/v1/Deployment/demo-web'])
  })

  it('puts pods after all objects of a component that has no pods itself', () => {
    const operator = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'operator' }, spec: {} }
    const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' } }
    const more = { kind: 'manifests', phase: 'application', objects: [operator, settings] }
    const needs = needsOf({ web: { ...web, needs: ['more'] }, more }, /Deployment\/demo-web/)
    expect(needs).toEqual(expect.arrayContaining(['apps/v1/Deployment/operator', 'v1/ConfigMap/settings']))
  })
})

describe('the hooks of a chart', () => {
  const program = (kind: string, name: string, annotations = {}) => ({
    ...{ apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1', kind, metadata: { name, annotations } },
    spec: { template: { spec: { containers: [] } } },
  })
  const objects = [
    program('Deployment', 'store'),
    program('Job', 'check', { 'helm.sh/hook': 'post-install,post-upgrade' }),
    program('Job', 'migrate', { 'helm.sh/hook': 'pre-install', 'helm.sh/hook-weight': '10' }),
    program('Job', 'prepare', { 'helm.sh/hook': 'pre-install', 'helm.sh/hook-weight': '9' }),
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'password', annotations: { 'helm.sh/hook': 'pre-install' } },
    },
  ]
  const programsBefore = (id: RegExp) =>
    needsOf({ store: { kind: 'chart', chart: './store', objects } }, id).filter((need) => /apps|batch/.test(need))

  it('run in the order of their weights, before or after its other programs', () => {
    expect(programsBefore(/prepare/)).toEqual([])
    expect(programsBefore(/migrate/)).toEqual(['batch/v1/Job/prepare'])
    expect(programsBefore(/Deployment/)).toEqual(['batch/v1/Job/migrate', 'batch/v1/Job/prepare'])
    expect(programsBefore(/check/)).toHaveLength(3)
  })
})

describe('an operator in the stack', () => {
  const definition = {
    ...{ apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' },
    metadata: { name: 'issuers.cert-manager.io' },
    spec: { group: 'cert-manager.io', names: { kind: 'Issuer' } },
  }
  const operator = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'operator' }, spec: {} }
  const issuer = { apiVersion: 'cert-manager.io/v1', kind: 'Issuer', metadata: { name: 'own' } }
  const certificates = { kind: 'manifests', objects: [operator, definition] }

  it('has the definition of a kind in place before objects of the kind', () => {
    const needs = needsOf({ certificates, issuers: { kind: 'manifests', objects: [issuer] } }, /Issuer/)
    expect(needs).toEqual(['apiextensions.k8s.io/v1/CustomResourceDefinition/issuers.cert-manager.io'])
  })

  it('runs before the objects of a component that needs it', () => {
    const issuers = { kind: 'manifests', objects: [issuer], needs: ['certificates'] }
    expect(needsOf({ certificates, issuers }, /Issuer/)).toContain('apps/v1/Deployment/operator')
  })
})

describe('a replicated cache', () => {
  const cache = { kind: 'cache', replicas: 3 }

  it('has its master called by clients without Sentinel support', () => {
    expect(rendered<IService & KubernetesObject>({ cache }, 'Service', 'demo-cache').spec?.ports).toMatchObject([
      { port: 6379, targetPort: 'master' },
    ])
    const client = rendered<IDeployment & KubernetesObject>(
      { cache, web: { ...web, needs: ['cache'] } },
      'Deployment',
      'demo-web',
    )
    expect(client.spec?.template.spec?.containers[0]?.env).toEqual(
      expect.arrayContaining([
        { name: 'CACHE_HOST', value: 'demo-cache' },
        { name: 'CACHE_PORT', value: '6379' },
      ]),
    )
  })

  it('keeps its Service unchanged until all pods have a proxy, and its clients wait for that', () => {
    expect(needsOf({ cache }, /Service\/demo-cache$/)).toEqual(['apps/v1/StatefulSet/demo-cache'])
    expect(needsOf({ cache }, /StatefulSet/)).not.toContain('v1/Service/demo-cache')
    expect(needsOf({ cache, web: { ...web, needs: ['cache'] } }, /Deployment/)).toContain('v1/Service/demo-cache')
  })
})

describe('the objects of a stack', () => {
  it('are rejected if a name is too long for its kind', () => {
    const name = `${'a'.repeat(60)}-job`
    const stack = stackOf({
      more: { kind: 'manifests', objects: [{ apiVersion: 'v1', kind: 'Service', metadata: { name: 'short' } }] },
    })
    const more = stack.components['more'] as ComponentOf<'manifests'>
    const objects = [{ apiVersion: 'batch/v1', kind: 'Job', metadata: { name } }]
    expect(() => renderObjects({ stack: { ...stack, components: { more: { ...more, objects } } } })).toThrow(
      expect.objectContaining({ code: 'RENDER_NAME_TOO_LONG' }),
    )
  })

  it('are rejected if one would replace another', () => {
    const manifests = {
      kind: 'manifests',
      objects: [{ apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'demo-web' } }],
    }
    const stack = stackOf({ web, more: manifests })
    for (const render of [renderKubernetes, renderObjects])
      expect(() => render({ stack })).toThrow(expect.objectContaining({ code: 'RENDER_OBJECT_TWICE' }))
  })

  it('do not restart the nodes of a chain when it grows', () => {
    const pods = (replicas: number) =>
      rendered<IStatefulSet & KubernetesObject>({ node: { kind: 'chain', replicas } }, 'StatefulSet', 'demo-node').spec
        ?.template
    expect(pods(5)).toEqual(pods(3))
  })

  it('leave room in the quota for the proxies of a mesh', () => {
    const bounds = (mesh?: 'istio') => ({
      quota: rendered<IResourceQuota & KubernetesObject>({ web }, 'ResourceQuota', 'demo', mesh).spec?.hard,
      largest: rendered<ILimitRange & KubernetesObject>({ web }, 'LimitRange', 'demo', mesh).spec?.limits[0]?.max,
    })
    // Three pods at the peak of a rollout, plus 25 % headroom: 3 × 500m × 1.25, and with proxies of 2 CPUs 3 × 2500m ×
    // 1.25.
    expect(bounds().quota?.['limits.cpu']).toBe('1875m')
    expect(bounds('istio').quota?.['limits.cpu']).toBe('9375m')
    expect(bounds('istio').largest).toEqual({ cpu: '2', memory: '1Gi' })
  })

  it('declare the protocol of each port to a mesh, and TCP if it is unknown', () => {
    const remote = { kind: 'service', image: 'ghcr.io/example/rdp:1', ports: { rdp: 3389, status: 8080 } }
    const spoken = (component: object) =>
      rendered<IService & KubernetesObject>({ remote: component }, 'Service', 'demo-remote').spec?.ports?.map(
        ({ appProtocol }) => appProtocol,
      )
    expect(spoken(remote)).toEqual(['tcp', 'tcp'])
    expect(spoken({ ...remote, probes: { ready: { port: 'status', path: '/ready' } } })).toEqual(['tcp', 'http'])
    expect(spoken({ ...remote, ports: { 'http-alt': 3389 } })).toEqual(['http'])
  })

  it('contain each variable once, in the order of the stack file', () => {
    const env = { WEB_HOST: 'elsewhere.example.com' }
    const caller = { kind: 'database', image: 'ghcr.io/example/db:1', ports: { db: 5432 }, talksTo: ['web'], env }
    const set = rendered<IStatefulSet & KubernetesObject>({ web, caller }, 'StatefulSet', 'demo-caller')
    const hosts = set.spec?.template.spec?.containers[0]?.env?.filter(({ name }) => name === 'WEB_HOST')
    expect(hosts).toEqual([{ name: 'WEB_HOST', value: 'elsewhere.example.com' }])
  })

  it('quote the password of a cache as Redis requires', () => {
    const cache = { kind: 'cache', replicas: 3, password: { from: 'existing', name: 'cache', key: 'password' } }
    const configMap = renderObjects({ stack: stackOf({ cache }) }).find(({ object }) => object.kind === 'ConfigMap')
    const files = (configMap?.object as IConfigMap | undefined)?.data
    expect(files?.['start-redis']).toContain(String.raw`sed 's/["\\]/\\&/g' "$1"`)
  })
})
