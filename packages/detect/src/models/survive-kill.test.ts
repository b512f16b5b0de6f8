import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { loadActive, registryIn } from '../../testing/model-registry.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { trainedModel } from '../../testing/trained-model.ts'

const trainer = fileURLToPath(new URL('./fixtures/train-until-killed.ts', import.meta.url))

/** Kills a training process after it has announced a number of models. Returns the last one announced. */
async function trainUntilKilled(directory: string, announcements: number): Promise<string | undefined> {
  const child = spawn(process.execPath, [trainer, directory], { stdio: ['ignore', 'pipe', 'inherit'] })
  const exited = once(child, 'exit')
  const announced: string[] = []
  for await (const line of createInterface({ input: child.stdout })) {
    // The process continues until the signal arrives, so it dies in a random step.
    if (announced.push(line) === announcements) child.kill('SIGKILL')
  }
  expect(await exited).toEqual([null, 'SIGKILL'])
  return announced.at(-1)
}

test('a process killed at any time has lost no announced model, and the active one is intact', async () => {
  await using directory = await temporaryDirectory()
  for (const announcements of [1, 4, 9, 2, 6]) {
    const announced = (await trainUntilKilled(directory.path, announcements)) ?? ''
    const store = await registryIn({ directory: directory.path })
    const active = await loadActive(store)
    expect(active?.id && active.id >= announced).toBe(true)
    const ids = await store.ids()
    for (const [index, id] of ids.entries()) expect(await store.load(id)).toEqual({ id, ...trainedModel(index + 1) })
  }
})
