import { expect, it } from 'vitest'
import { withComponents } from '../change/with-components.ts'
import { checkStack, loadStack } from '../load/load-stack.ts'
import { invalidStack } from '../problem.ts'
import { withRunningDefaults } from './running-defaults.ts'

function fileOf(more: string) {
  const text = `name: eth
components:
  node: { kind: chain, client: geth, ${more} }
environments:
  test: { target: { kubernetes: { context: test, namespace: eth } } }
`
  return { path: '/srv/eth.yaml', environment: 'test', readFile: async () => text }
}

async function stackOf(more: string) {
  const loaded = await loadStack(fileOf(`network: mainnet, ${more}`))
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stack
}

/** As the last release of Windlass stored it. */
async function running() {
  const stack = await stackOf('beacon: { client: lodestar, image: "chainsafe/lodestar:v1.46.0" }')
  Reflect.deleteProperty(stack.components['node'] ?? {}, 'history')
  return stack
}

it('gives a new node the present defaults', async () => {
  const stack = withRunningDefaults(await stackOf('beacon: { client: lodestar }'), undefined, 0)
  expect(stack.components['node']).toMatchObject({
    history: 'postmerge',
    beacon: { image: 'chainsafe/lodestar:v1.50.1' },
  })
  expect(stack).not.toHaveProperty('unwritten')
})

it('leaves a running node its image and its history', async () => {
  const before = await running()
  const stack = withRunningDefaults(await stackOf('beacon: { client: lodestar }'), before, 0)
  expect(stack.components).toEqual(before.components)
})

it('leaves them when a command changes the stored description', async () => {
  const { unwritten: _, ...before } = await running()
  const changed = withComponents({ stack: before, components: before.components })
  expect(withRunningDefaults(changed, before, 0).components).toEqual(before.components)
})

it.each([
  [
    'history: postmerge, beacon: { client: lodestar, image: "chainsafe/lodestar:v1.50.1" }',
    'chainsafe/lodestar:v1.50.1',
  ],
  ['history: postmerge, beacon: { client: teku }', 'consensys/teku:26.10.3'],
])('changes what the file changes: %s', async (written, image) => {
  const { components } = withRunningDefaults(await stackOf(written), await running(), 0)
  expect(components['node']).toMatchObject({ history: 'postmerge', beacon: { image } })
})

it.each([
  ['sepolia', 1],
  ['mainnet', 0],
])('warns of Lodestar 1.46.0 only where it is too old: %s', async (network, warnings) => {
  const { problems } = await checkStack(
    fileOf(`network: ${network}, beacon: { client: lodestar, image: "chainsafe/lodestar:v1.46.0" }`),
  )
  expect(problems.filter(({ message }) => message.includes('may not know the last fork'))).toHaveLength(warnings)
})
