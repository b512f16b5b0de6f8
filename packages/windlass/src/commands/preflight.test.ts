import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { renderStack } from '@windlass/render/render-stack'
import { loadStack } from '@windlass/stack/load-stack'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { keptData } from './preflight.ts'

async function keptIn(stack: string, adopted: readonly Resource[] = []): Promise<Record<string, string | undefined>> {
  const path = resolve(import.meta.dirname, `../../../../stacks/${stack}.yaml`)
  const loaded = await loadStack({
    path,
    environment: 'production',
    readFile: (file) => readFile(file, 'utf8'),
    signal: new AbortController().signal,
  })
  if (!loaded.ok) throw new Error(`${stack} is invalid`)
  const { resources, workloads } = await renderStack(loaded.stack)
  const kept = keptData(loaded.stack, { resources: [...resources, ...adopted], workloads })
  return Object.fromEntries(kept.map(({ component, backup }) => [component, backup?.method]))
}

test('chains, databases and other components with volumes have data to keep; so do caches with a backup', async () => {
  expect(await keptIn('xai')).toStrictEqual({ node: 'snapshot' })
  expect(await keptIn('anomaly')).toStrictEqual({ redis: 'snapshot' })
  expect(await keptIn('lucid')).toStrictEqual({
    mongodb: 'snapshot',
    redis: 'snapshot',
    elasticsearch: 'snapshot',
    'session-storage': 'snapshot',
  })
})

test('an adopted workload has data to keep if it has a claim', async () => {
  const adopted = (name: string, spec: object): Resource => ({
    id: `apps/v1/StatefulSet/${name}`,
    component: 'chart',
    phase: 'core',
    needs: [],
    digest: '',
    body: { kind: 'StatefulSet', metadata: { name }, spec },
  })
  const objects = [adopted('db', { volumeClaimTemplates: [{ metadata: { name: 'data' } }] }), adopted('worker', {})]
  expect(await keptIn('anomaly', objects)).toStrictEqual({ redis: 'snapshot', db: undefined })
})
