import { expect, test } from 'vitest'
import { stackSchema } from '../stack.ts'
import { clientsFirst } from './clients-first.ts'

function orderOf(links: Readonly<Record<string, object>>) {
  const components = Object.entries(links).map(([name, link]) => [
    name,
    { kind: 'database', image: 'db:1', ports: { sql: 5432 }, ...link },
  ])
  const described = { name: 'shop', environment: 'test', target: 'local', preflight: {} }
  const stack = stackSchema.parse({ ...described, components: Object.fromEntries(components) })
  const all = Object.keys(links).map((component) => ({ component }))
  return clientsFirst(stack, all).map(({ component }) => component)
}

test('a component takes its last backup only after those that write to it have stopped', () => {
  expect(orderOf({ db: {}, index: { talksTo: ['db'] }, queue: { needs: ['index'] } })).toEqual(['queue', 'index', 'db'])
})

test('of two that call each other, the needed one stops last', () => {
  expect(orderOf({ db: { talksTo: ['queue'] }, queue: { needs: ['db'] } })).toEqual(['queue', 'db'])
})
