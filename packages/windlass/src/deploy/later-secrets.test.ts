import type { Release } from '@windlass/rollout/release'
import { digestOf } from '@windlass/target/canonical-json'
import { type Resource, storedValuesAnnotation } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { revertedSecrets, withReadersRestarted } from './later-secrets.ts'

function resourceOf(id: string, body: object): Resource {
  return { id, component: 'api', phase: 'core', needs: [], body, digest: digestOf(body) }
}

function secretIn(store: string): Resource {
  const metadata = { name: 'api', annotations: { [storedValuesAnnotation]: store } }
  return resourceOf('v1/Secret/api', { apiVersion: 'v1', kind: 'Secret', metadata })
}

function deploymentOf(name: string, secret: string): Resource {
  const containers = [{ name, envFrom: [{ secretRef: { name: secret } }] }]
  const body = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { template: { spec: { containers } } },
  }
  return resourceOf(`apps/v1/Deployment/${name}`, body)
}

const workloads = [deploymentOf('api', 'api'), deploymentOf('worker', 'other')]

function releaseOf(store: string, to?: number): Release {
  const change = (resource: string, path: string) => ({
    kind: 'apply',
    component: 'api',
    resource,
    difference: [{ path }],
  })
  return {
    status: 'deployed',
    intent: to === undefined ? { kind: 'deploy' } : { kind: 'rollback', to },
    rendered: { resources: [secretIn(store), ...workloads], workloads: [] },
    operations: [
      change('v1/Secret/api', 'data.PASSWORD'),
      ...workloads.map(({ id }) => change(id, 'spec.template.spec')),
    ],
  } as unknown as Release
}

const rolledBack = [releaseOf('old'), releaseOf('new'), releaseOf('old', 1)]

test('a repeated rollback finds the values from before its first run, and replaces only their readers', () => {
  for (const releases of [rolledBack, [...rolledBack, releaseOf('new', 1)]]) {
    const reverted = revertedSecrets(releases, 1, undefined)
    expect(reverted.later).toEqual([secretIn('new')])
    const { resources } = withReadersRestarted(releaseOf('new'), reverted).rendered
    expect(workloads.map(({ digest }) => resources.some((one) => one.digest === digest))).toEqual([false, true])
  }
})

test('any other rollback keeps the present values', () => {
  expect(revertedSecrets(rolledBack, 2, undefined).later).toEqual([])
  expect(revertedSecrets(rolledBack, 1, ['web']).later).toEqual([])
  expect(revertedSecrets([...rolledBack, releaseOf('old')], 1, undefined).later).toEqual([])
})
