import { loadStack } from '@windlass/stack/load-stack'
import { expect, test } from 'vitest'
import { goLiveChecks } from './go-live.ts'
import { renderKubernetes } from './render-kubernetes.ts'

const volumes = ['rows', 'logs']
const container = { name: 'db', image: 'db:1', volumeMounts: volumes.map((name) => ({ name, mountPath: `/${name}` })) }
const set = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'orders' },
  spec: {
    template: { spec: { containers: [container] } },
    volumeClaimTemplates: volumes.map((name) => ({
      metadata: { name },
      spec: { resources: { requests: { storage: '1Gi' } } },
    })),
  },
}
const copies = { to: 'rest:https://copies.example.org/all', password: { from: 'env', variable: 'PASSWORD' } }
const orders = { method: 'copy', volume: 'rows', copies }

async function stackWith(backups?: object) {
  const components = { files: { kind: 'manifests', objects: [set], backups } }
  const environments = { main: { tier: 'staging', target: { kubernetes: { context: 'main', namespace: 'shop' } } } }
  const text = JSON.stringify({ name: 'shop', components, environments })
  const loaded = await loadStack({ path: '/stack.yaml', readFile: async () => text, environment: 'main' })
  if (!loaded.ok) throw new Error(JSON.stringify(loaded))
  return loaded.stack
}

const resourcesWith = async (backups?: object) => renderKubernetes({ stack: await stackWith(backups) }).resources

test('a backup changes no adopted object, and its pods set no group on the volume', async () => {
  const [before, after] = [await resourcesWith(), await resourcesWith({ orders })]
  const of = (name: string, all: typeof before) => all.filter(({ component }) => component === name)
  expect(of('files', after)).toEqual(of('files', before))
  expect(JSON.stringify(of('orders-backup', after))).toContain('/all/shop/orders-backup')
  expect(JSON.stringify(of('orders-backup', after))).not.toContain('fsGroup')
})

test('only the CronJob of a backup states its method', async () => {
  const stated = (await resourcesWith({ orders })).filter(({ backupMethod }) => backupMethod)
  expect(stated).toMatchObject([{ id: 'batch/v1/CronJob/orders-backup', backupMethod: 'copy' }])
})

test('go-live names the claims that have no backup', async () => {
  const waived = async (backups?: object) =>
    goLiveChecks(await stackWith(backups)).flatMap(({ kind, title }) =>
      kind === 'backup-waived' ? title.match(/\w+-orders-0/g) : [],
    )
  expect(await waived()).toEqual(['rows-orders-0', 'logs-orders-0'])
  expect(await waived({ orders })).toEqual(['logs-orders-0'])
})

test('an entry must name a StatefulSet, and one of its volumes', async () => {
  await expect(resourcesWith({ order: orders })).rejects.toThrow('there is no StatefulSet order')
  await expect(resourcesWith({ orders: { method: 'snapshot' } })).rejects.toThrow('it has the volumes rows, logs')
})
