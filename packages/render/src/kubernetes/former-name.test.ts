import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import type { Stack } from '@windlass/stack/stack'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { componentLabel } from './objects/services.ts'
import { renderKubernetes } from './render-kubernetes.ts'
import { loadDescription, randomDescriptions } from './testing/random-stacks.ts'

const referringKeys = ['needs', 'talksTo', 'before', 'after', 'component', 'cache', 'node']

function withAllRenamed(stack: Stack): Stack {
  const renamed = (name: unknown) => (typeof name === 'string' && name in stack.components ? `new-${name}` : name)
  const follow = (key: string, value: unknown) => {
    if (!referringKeys.includes(key)) return value
    return Array.isArray(value) ? value.map(renamed) : renamed(value)
  }
  const components = Object.entries(stack.components).map(([name, component]) => [
    renamed(name),
    { ...(JSON.parse(JSON.stringify(component), follow) as object), formerName: name },
  ])
  return { ...stack, components: Object.fromEntries(components) }
}

/** The objects that hold data, run pods or lead to them, without the variables and the label that have the new names. */
function lastingObjects(stack: Stack): object {
  const lasting = renderKubernetes({ stack }).resources.filter(({ id }) =>
    /\/(StatefulSet|Deployment|Job|CronJob|PodTemplate|Service|Secret|Persistent\w+|StorageClass|Kafka\w*)\//.test(id),
  )
  const withoutNewNames = (key: string, value: { readonly name: string }[]) => {
    if (key === componentLabel) return undefined
    return key === 'env' ? value.filter(({ name }) => !name.startsWith('NEW_')) : value
  }
  return Object.fromEntries(lasting.map(({ id, body }) => [id, JSON.parse(JSON.stringify(body), withoutNewNames)]))
}

test('with formerName, a rename changes no volume, secret, backup, job or address', async () => {
  const property = fc.asyncProperty(randomDescriptions(), async (description) => {
    const stack = await loadDescription(description)
    expect(lastingObjects(withAllRenamed(stack))).toEqual(lastingObjects(stack))
  })
  await fc.assert(property, { numRuns: generatedInputs(10), endOnFailure: true })
})

test('two components cannot continue the same one', async () => {
  const [description] = fc.sample(randomDescriptions(), { numRuns: 1, seed: 1 })
  const components = { old: { kind: 'cache' }, next: { kind: 'cache', formerName: 'old' } } as const
  await expect(loadDescription({ ...description, name: 'shop', components })).rejects.toThrow(
    'both would use the same objects and data',
  )
})
