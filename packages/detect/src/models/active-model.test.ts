import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createLogger } from '@windlass/service/logger'
import { expect, test, vi } from 'vitest'
import { registryIn } from '../../testing/model-registry.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { trainedModel } from '../../testing/trained-model.ts'
import { describePayments } from '../analyse/habits/describe-payments.ts'
import { ActiveModel } from './active-model.ts'
import type { ModelRegistry } from './model-registry.ts'

function activeModelOf(registry: ModelRegistry): ActiveModel {
  return new ActiveModel({
    describe: describePayments,
    settings: { forest: { trees: 1, sampleSize: 2, seed: 1 }, training: { source: 'first', minTransactions: 2 } },
    registry,
    logger: createLogger({ name: 'test', level: 'error' }),
    now: () => 0,
  })
}

test('activates a model whose file arrives after the record that it is active', async () => {
  await using one = await temporaryDirectory()
  await using other = await temporaryDirectory()
  const registry = await registryIn({ directory: one.path })
  const { id } = await registry.activate((await registry.save(trainedModel(1))).id)
  const follower = activeModelOf(await registryIn({ directory: other.path }))
  for (const file of ['active.json', `${id}.forest`]) {
    await copyFile(join(one.path, file), join(other.path, file))
    await follower.follow()
  }
  expect(follower.current?.id).toBe(id)
})

test('starts with the model that was activated while the process was down', async () => {
  await using directory = await temporaryDirectory()
  const registry = await registryIn({ directory: directory.path })
  await registry.activate((await registry.save(trainedModel(1))).id)
  const { id } = await registry.save(trainedModel(2))
  vi.spyOn(registry, 'settled').mockImplementation(async () => void (await registry.activate(id)))
  const model = activeModelOf(registry)
  await model.loadOrTrain({ sources: [], signal: new AbortController().signal })
  expect(model.current?.id).toBe(id)
})
