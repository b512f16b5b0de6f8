import { copyFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { registryIn } from '../../testing/model-registry.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { trainedModel } from '../../testing/trained-model.ts'
import { ActiveModel } from './active-model.ts'

test('activates a model whose file arrives after the record that it is active', async () => {
  await using one = await temporaryDirectory()
  await using other = await temporaryDirectory()
  const registry = await registryIn({ directory: one.path })
  const { id } = await registry.activate((await registry.save(trainedModel(1))).id)
  const follower = new ActiveModel({
    settings: { forest: { trees: 1, sampleSize: 2, seed: 1 }, training: { source: 'first', minTransactions: 2 } },
    registry: await registryIn({ directory: other.path }),
    logger: createLogger({ name: 'test', level: 'error' }),
    now: () => 0,
  })
  for (const file of ['active.json', `${id}.forest`]) {
    await copyFile(join(one.path, file), join(other.path, file))
    await follower.follow()
  }
  expect(follower.current?.id).toBe(id)
})
