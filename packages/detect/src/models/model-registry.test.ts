import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type DurableFiles, diskFiles } from '@windlass/service/write-atomically'
import { expect, test } from 'vitest'
import { loadActive, registryIn } from '../../testing/model-registry.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { trainedModel } from '../../testing/trained-model.ts'
import type { ModelRegistry } from './model-registry.ts'

const death = new Error('the process is dead')

/** Simulates a process that dies during a step: a file being written is cut in half, and later steps fail. */
function dyingFiles(survivedSteps: number): DurableFiles & { readonly isDead: boolean } {
  let steps = 0
  const step = async (whole: () => Promise<void>, half: () => Promise<void>) => {
    if (steps++ < survivedSteps) return whole()
    if (steps === survivedSteps + 1) await half()
    throw death
  }
  return {
    get isDead() {
      return steps > survivedSteps
    },
    writeSynced: (path, content) =>
      step(
        () => diskFiles.writeSynced(path, content),
        () => writeFile(path, content.subarray(0, content.length >> 1)),
      ),
    rename: (from, to) =>
      step(
        () => diskFiles.rename(from, to),
        async () => {},
      ),
    syncDirectory: (path) =>
      step(
        () => diskFiles.syncDirectory(path),
        async () => {},
      ),
  }
}

async function trainAndActivate(store: ModelRegistry, seed: number): Promise<void> {
  await store.activate((await store.save(trainedModel(seed))).id)
}

test('numbers models in sequence and loads them as they were saved', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  const saved = [await store.save(trainedModel(1)), await store.save(trainedModel(2))]
  expect(await store.ids()).toEqual(['model-000001', 'model-000002'])
  for (const model of saved) expect(await store.load(model.id)).toEqual(model)
  expect(await loadActive(store)).toBeUndefined()
})

test('activates a model and rolls back through all previously active ones', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  for (const seed of [1, 2, 3]) await trainAndActivate(store, seed)
  const again = await registryIn({ directory: directory.path })
  expect((await loadActive(again))?.id).toBe('model-000003')
  expect((await again.rollBack()).id).toBe('model-000002')
  expect((await again.rollBack()).id).toBe('model-000001')
  expect(await (await registryIn({ directory: directory.path })).activeId()).toBe('model-000001')
  await expect(again.rollBack()).rejects.toMatchObject({ code: 'DETECT_MODEL_NO_PREVIOUS' })
})

test('if a process dies in any step, either the old or the new model is active and intact', async () => {
  let deaths = 0
  for (let survivedSteps = 0; ; survivedSteps++) {
    await using directory = await temporaryDirectory()
    await trainAndActivate(await registryIn({ directory: directory.path }), 1)
    const files = dyingFiles(survivedSteps)
    const dying = await registryIn({ directory: directory.path, files })
    await trainAndActivate(dying, 2).catch((error: unknown) => expect(error).toBe(death))
    const after = await registryIn({ directory: directory.path })
    const active = await loadActive(after)
    expect([trainedModel(1), trainedModel(2)]).toContainEqual({ ...active, id: undefined })
    for (const id of await after.ids()) expect((await after.load(id)).id).toBe(id)
    if (!files.isDead) {
      expect(active?.id).toBe('model-000002')
      break
    }
    deaths++
    // The next training works as usual.
    await trainAndActivate(after, 3)
    expect((await loadActive(after))?.seed).toBe(3)
  }
  expect(deaths).toBe(6)
})

test('keeps the active model if another one cannot be activated', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  await trainAndActivate(store, 1)
  const { id } = await store.save(trainedModel(2))
  await writeFile(join(directory.path, `${id}.forest`), 'something else')
  await expect(store.activate(id)).rejects.toMatchObject({ code: 'DETECT_MODEL_FOREIGN' })
  for (const unknown of ['model-000009', '../model-000001', 'active'])
    await expect(store.activate(unknown)).rejects.toMatchObject({ code: 'DETECT_MODEL_UNKNOWN' })
  const { id: other } = await store.save({
    ...trainedModel(3),
    features: trainedModel(3).features.with(0, 'unheard_of'),
  })
  await expect(store.activate(other)).rejects.toMatchObject({ code: 'DETECT_MODEL_FEATURES' })
  expect(await store.activeId()).toBe('model-000001')
})

test('a model keeps its own list and order of features', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  const features = trainedModel(1).features.toReversed()
  const { id } = await store.save({ ...trainedModel(1), features })
  expect(await store.activate(id)).toMatchObject({ id, features })
})

test('a damaged record of the active model is an error until a model is activated', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  await trainAndActivate(store, 1)
  await writeFile(join(directory.path, 'active.json'), '{"active":')
  await expect(loadActive(store)).rejects.toMatchObject({ code: 'DETECT_MODEL_CORRUPT' })
  await store.activate('model-000001')
  expect((await loadActive(store))?.id).toBe('model-000001')
})

test('a model that did worse than the active one on held-out data cannot be activated', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  await trainAndActivate(store, 1)
  const { id } = await store.save(trainedModel(2))
  const compared = { atMs: 1, measuredOn: 1_000, against: 'mixed transactions', rocAuc: 0.6 } as const
  await store.setComparison(id, { ...compared, active: { id: 'model-000001', rocAuc: 0.7 } })
  await expect(store.activate(id)).rejects.toMatchObject({ code: 'DETECT_MODEL_WORSE' })
  await store.setComparison(id, { ...compared, active: { id: 'model-000001', rocAuc: 0.6 } })
  expect((await store.activate(id)).id).toBe(id)
})

test('deletes any model except the active forest, and rollbacks skip deleted ones', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  for (const seed of [1, 2, 3]) await trainAndActivate(store, seed)
  await expect(store.remove('model-000003')).rejects.toMatchObject({ code: 'DETECT_MODEL_ACTIVE' })
  await store.remove('model-000002')
  await expect(store.remove('model-000002')).rejects.toMatchObject({ code: 'DETECT_MODEL_UNKNOWN' })
  expect(await store.ids()).toEqual(['model-000001', 'model-000003'])
  expect((await store.rollBack()).id).toBe('model-000001')
})

test('never gives the ID of a deleted model to another one', async () => {
  await using directory = await temporaryDirectory()
  const store = await registryIn({ directory: directory.path })
  for (const seed of [1, 2, 3]) await store.save(trainedModel(seed))
  for (const id of ['model-000003', 'model-000002']) await store.remove(id)
  expect((await store.save(trainedModel(4))).id).toBe('model-000004')
})
