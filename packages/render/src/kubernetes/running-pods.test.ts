import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { loadEveryStack } from '@windlass/stack/load-stack'
import { invalidStack } from '@windlass/stack/problem'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import { currentDescription } from '@windlass/stack/stored-description'
import type { Resource } from '@windlass/target/resource'
import { Ajv } from 'ajv'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IConfigMap } from 'kubernetes-models/v1'
import { beforeAll, describe, expect, test } from 'vitest'
import { renderKubernetes } from './render-kubernetes.ts'
import type { RunningRelease } from './running-pods.ts'

const released = join(import.meta.dirname, 'fixtures/released')
const stacks = join(import.meta.dirname, '../../../../stacks')

async function environments(path: string): Promise<readonly Stack[]> {
  const loaded = await loadEveryStack({ path, readFile: (file) => readFile(file, 'utf8') })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stacks.filter(({ target }) => target !== 'local')
}

/** The pods of each workload, and the files that they read; a deploy has named Secrets after their values. */
function podsOf(resources: readonly Resource[]): Readonly<Record<string, unknown>> {
  const files = new Map(resources.map(({ id, body }) => [id, (body as IConfigMap).data]))
  const pods = resources.flatMap(({ id, component, body }) => {
    const { template } = (body as IStatefulSet).spec ?? {}
    if (template === undefined || id.includes('CronJob')) return []
    const volumes = template.spec?.volumes ?? []
    const read = volumes.flatMap(({ configMap }): unknown => files.get(`v1/ConfigMap/${configMap?.name}`) ?? [])
    const text = JSON.stringify(template).replaceAll('-secrets-0123456789abcdef', '-secrets')
    return [[component, { template: JSON.parse(text), read }]]
  })
  return Object.fromEntries(pods)
}

let shop: Stack
let withDefaultEviction: Stack

beforeAll(async () => {
  const [main] = await environments(join(released, 'shop.yaml'))
  if (main === undefined) throw new Error('shop.yaml has no environment')
  withDefaultEviction = main
  shop = structuredClone(main)
  Object.assign(Object(shop.components['cache']).config, { eviction: 'allkeys-lru' })
})

function withNode(change: object): Stack {
  const { node } = shop.components
  return { ...shop, components: { ...shop.components, node: { ...node, ...change } as NonNullable<typeof node> } }
}

describe.each(['ffe54f8', '452eac24'])('a release made by Windlass at %s', (commit) => {
  const stored = JSON.parse(readFileSync(join(released, `${commit}.json`), 'utf8'))
  const running: RunningRelease = { ...stored, description: stackSchema.parse(currentDescription(stored.description)) }
  const before = podsOf(running.rendered.resources)

  test('replaces only the detector, which sets the new policy of its cache, if the file is the same', () => {
    const after = podsOf(renderKubernetes({ stack: withDefaultEviction, running }).resources)
    expect({ ...after, detector: undefined }).toEqual({ ...before, detector: undefined })
    expect(JSON.stringify(after['detector'])).toContain('{"name":"WINDLASS_REDIS_EVICTION","value":"volatile-lru"}')
  })

  test('keeps its pods and finished jobs if the description is the same', () => {
    const { resources, workloads } = renderKubernetes({ stack: shop, running })
    expect(podsOf(resources)).toEqual(before)
    expect(resources.map(({ id }) => id)).toContain(workloads.find(({ component }) => component === 'smoke')?.resource)
    const digests = new Map(running.rendered.resources.map(({ id, digest }) => [id, digest]))
    for (const { id, digest } of resources)
      if (/Job\/shop-smoke|Set\/shop-node|ConfigMap\/shop/.test(id)) expect([id, digest]).toEqual([id, digests.get(id)])
  })

  test('replaces only the pods of a cache that is to be updated', () => {
    const updated = Object.keys(shop.components).filter((name) => shop.components[name]?.kind === 'cache')
    const after = podsOf(renderKubernetes({ stack: shop, running: { ...running, updated } }).resources)
    expect(updated).not.toEqual([])
    expect(Object.keys(after).filter((name) => JSON.stringify(after[name]) !== JSON.stringify(before[name]))).toEqual(
      updated,
    )
  })

  test('keeps them when the load balancer for peers is given up', () => {
    const stack = withNode({ loadBalancers: { p2p: false, rpc: false, ws: false, publicP2pPort: 30303 } })
    const { resources } = renderKubernetes({ stack, running })
    expect(podsOf(resources)).toEqual(before)
    expect(resources.map(({ id }) => id)).not.toContain('v1/Service/shop-node-p2p')
  })

  test('keeps them when the chain grows', () => {
    expect(podsOf(renderKubernetes({ stack: withNode({ replicas: 5 }), running }).resources)).toEqual(before)
  })

  test.each([
    ['another image', { image: 'ghcr.io/example/node:2' }],
    ['a setting', { config: { maxPeers: 20 } }],
  ])('replaces only the pods that %s concerns, and runs the job that follows them', (_, change) => {
    const after = podsOf(renderKubernetes({ stack: withNode(change), running }).resources)
    const changed = Object.keys(after).filter((name) => JSON.stringify(after[name]) !== JSON.stringify(before[name]))
    expect(changed.toSorted()).toEqual(['node', 'smoke'])
  })

  test.each(['xai', 'anomaly'])('accepts every configuration that %s.yaml has now', async (name) => {
    const schemas = JSON.parse(readFileSync(join(released, `${commit}.schemas.json`), 'utf8'))
    const problems = (await environments(join(stacks, `${name}.yaml`))).flatMap((stack) =>
      renderKubernetes({ stack }).resources.flatMap(({ id, component, body }) => {
        const text = (body as IConfigMap).data?.['config.json']
        const kind = stack.components[component]?.kind ?? ''
        if (text === undefined || !Object.hasOwn(schemas, kind)) return []
        const ajv = new Ajv({ strict: false, allErrors: true, validateFormats: false })
        // The template switches this newer setting on. Nothing else may be new to an old image.
        const { parallelScoring: _, ...config } = JSON.parse(text)
        ajv.validate(schemas[kind], { name: 'x-0', ...config })
        return (ajv.errors ?? []).map((error) => `${stack.environment} ${id}: ${ajv.errorsText([error])}`)
      }),
    )
    expect(problems).toEqual([])
  })
})

test('a changed configuration is a new ConfigMap, so that older pods keep theirs', () => {
  const namesOf = (colour: string) => {
    const { web } = shop.components
    const stack = { ...shop, components: { web: { ...web, config: { colour } } as NonNullable<typeof web> } }
    return renderKubernetes({ stack }).resources.flatMap(({ id }) => (id.includes('ConfigMap/shop-web') ? [id] : []))
  }
  expect(namesOf('red')).toEqual([expect.stringMatching(/^v1\/ConfigMap\/shop-web-config-[0-9a-f]{8}$/)])
  expect(namesOf('bleu')).not.toEqual(namesOf('red'))
})
