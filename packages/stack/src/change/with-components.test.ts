import { describe, expect, it, test } from 'vitest'
import { loadLocalStack } from '../../testing/local-stack.ts'
import { loadStack } from '../load/load-stack.ts'
import { invalidStack } from '../problem.ts'
import type { Stack } from '../stack.ts'
import { changeStack } from './change-stack.ts'
import { pinImages, takeComponents } from './with-components.ts'

const scaled = (description: Stack, component: string, replicas: number): Stack =>
  changeStack({ description, change: { kind: 'replicas', component, replicas } })

test('only the listed components change', async () => {
  const running = await loadLocalStack()
  const wanted = scaled(scaled(running, 'node', 5), 'traffic', 2)
  expect(takeComponents(running, wanted, ['node'])).toEqual(scaled(running, 'node', 5))
})

test('a component that the new stack no longer has is removed, unless others need it', async () => {
  const running = await loadLocalStack()
  const without = (name: string): Stack => {
    const { [name]: _, ...components } = running.components
    return { ...running, components }
  }
  const { components } = takeComponents(running, without('traffic'), ['traffic'])
  expect(components).toEqual(without('traffic').components)
  expect(() => takeComponents(running, without('node'), ['node'])).toThrow(
    expect.objectContaining({ code: 'STACK_INVALID' }),
  )
})

test('if nothing runs, the stack has only the listed components', async () => {
  const wanted = await loadLocalStack()
  const { components } = takeComponents(undefined, wanted, ['node'])
  expect(Object.keys(components)).toEqual(['node'])
})

test('an unknown component is refused, with the existing names', async () => {
  const wanted = await loadLocalStack()
  expect(() => takeComponents(wanted, wanted, ['nodes'])).toThrow(
    expect.objectContaining({ code: 'STACK_COMPONENT_UNKNOWN', message: expect.stringContaining('`node`') }),
  )
})

const digest = `sha256:${'ab'.repeat(32)}`

async function load() {
  const text = `
name: shop
components:
  prices:
    kind: service
    image: 'registry.example.com:5000/shop/app:7'
  orders: { kind: service, image: 'registry.example.com:5000/shop/app@sha256:${'cd'.repeat(32)}' }
  stock:
    kind: service
    image: registry.example.com:5000/shop/stock
    pod: { sidecars: { proxy: { image: 'registry.example.com:5000/shop/proxy:1' } } }
environments: { staging: { tier: test, target: { kubernetes: { context: c, namespace: shop } } } }
`
  const loaded = await loadStack({ path: 'stack.yaml', readFile: async () => text, environment: 'staging' })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  return loaded.stack
}

describe('a pinned image', () => {
  it('is used by every component with its repository, whatever the tag', async () => {
    const image = `registry.example.com:5000/shop/app@${digest}`
    const { components } = pinImages({ stack: await load(), references: [image] })
    expect(components['prices']).toMatchObject({ image })
    expect(components['orders']).toMatchObject({ image })
    expect(components['stock']).toMatchObject({ image: 'registry.example.com:5000/shop/stock' })
  })

  it('is used by sidecars too', async () => {
    const image = `registry.example.com:5000/shop/proxy@${digest}`
    const { components } = pinImages({ stack: await load(), references: [image] })
    expect(components['stock']).toMatchObject({ pod: { sidecars: { proxy: { image } } } })
  })

  it('is refused if no component uses its repository', async () => {
    const stack = await load()
    expect(() => pinImages({ stack, references: [`registry.example.com:5000/shop/ap@${digest}`] })).toThrow(
      expect.objectContaining({ code: 'STACK_IMAGE_UNUSED' }),
    )
  })

  it('is checked like one in the file', async () => {
    const stack = await load()
    const pin = () =>
      pinImages({ stack: { ...stack, tier: 'production' }, references: ['registry.example.com:5000/shop/app:8'] })
    expect(pin).toThrow(expect.objectContaining({ code: 'STACK_INVALID' }))
  })

  it('changes nothing if the list is empty', async () => {
    const stack = await load()
    expect(pinImages({ stack, references: [] })).toEqual(stack)
  })
})

test.each([
  ['watcher', { kind: 'watcher', repairs: { revert: ['admin'] } }],
  ['job', { kind: 'job', run: ['migrate'], before: ['web', 'admin'] }],
])('a stack can be changed although its %s names a disabled component', async (_, other) => {
  const web = { kind: 'service', run: ['serve'], ports: { http: 3000 } }
  const text = JSON.stringify({ name: 'shop', components: { web, admin: { ...web, enabled: false }, other } })
  const loaded = await loadStack({ path: 'windlass.yaml', environment: 'local', readFile: async () => text })
  if (!loaded.ok) throw invalidStack(loaded.problems)
  const { stack } = loaded
  expect(scaled(stack, 'web', 2).components['other']).toEqual(stack.components['other'])
  expect(takeComponents(undefined, stack, ['web', 'other']).components).toEqual(stack.components)
})
