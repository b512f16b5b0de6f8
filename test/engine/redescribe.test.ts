import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { withNamedSecrets } from '../../packages/cluster/src/state/secrets/secret-keeper.ts'
import { renderStack } from '../../packages/render/src/render-stack.ts'
import { redescribed, relinked, withOnlyDeployed } from '../../packages/rollout/src/intent/redescribe.ts'
import { changeStack } from '../../packages/stack/src/change/change-stack.ts'
import { loadStack } from '../../packages/stack/src/load/load-stack.ts'
import type { Stack } from '../../packages/stack/src/stack.ts'
import { secretNamesOf } from '../../packages/target/src/object-traits.ts'
import type { Rendered } from '../../packages/target/src/resource.ts'
import { nameInId } from '../../packages/target/src/resource-id.ts'
import { renderDescription } from '../../packages/windlass/src/deploy/render-description.ts'

/** Renders a stack, and names its Secrets as a deploy does. */
async function released(description: Stack) {
  const rendered = await renderStack(description)
  if (description.target === 'local') return { description, rendered }
  const secrets = rendered.resources.filter(({ body }) => secretNamesOf(body)).map(({ id }) => nameInId(id))
  const names = new Map(secrets.map((name) => [name, `${name}-0123456789`]))
  return { description, rendered: withNamedSecrets(rendered, names) }
}

function contentOf({ resources, workloads }: Rendered) {
  return JSON.parse(
    JSON.stringify({
      resources: Object.fromEntries(resources.map(({ id, body, needs }) => [id, { body, needs: needs.toSorted() }])),
      workloads: Object.fromEntries(workloads.map((workload) => [workload.resource, workload])),
    }),
  )
}

test.for([
  ['local.yaml', undefined, 'node', 4],
  ['xai.yaml', 'test', 'node', 4],
  ['lucid.yaml', 'test', 'api-gateway', 3],
  ['anomaly.yaml', 'test', 'consumer', 2],
] as const)('a stored release of %s gets other sizes as if it had been deployed with them', async (row) => {
  const [file, environment, component, replicas] = row
  const path = join(import.meta.dirname, '../../stacks', file)
  const loaded = await loadStack({ path, readFile: (one) => readFile(one, 'utf8'), environment })
  if (!('stack' in loaded)) throw new Error(`${file} is invalid.`)
  const withSources = JSON.stringify(loaded.stack, (_, value) =>
    value?.from === 'literal' ? { from: 'env', variable: 'VALUE' } : value,
  )
  const present = await released(JSON.parse(withSources))
  const prepared = await released(
    changeStack({ description: present.description, change: { kind: 'replicas', component, replicas } }),
  )
  const expected = contentOf(prepared.rendered)
  expect(contentOf(present.rendered)).not.toEqual(expected)
  expect(contentOf(relinked(await redescribed(present, prepared.description, renderDescription)))).toEqual(expected)
  expect(contentOf(await withOnlyDeployed({ present, prepared, names: [component] }, renderDescription))).toEqual(
    expected,
  )
})
