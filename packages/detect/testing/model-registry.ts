import type { Model } from '../src/models/model.ts'
import type { ModelKind } from '../src/models/model-records.ts'
import { ModelRegistry } from '../src/models/model-registry.ts'
import { directoryFiles } from '../src/read/files/shared-files.ts'

export async function registryIn(options: Parameters<typeof directoryFiles>[0]): Promise<ModelRegistry> {
  return new ModelRegistry(await directoryFiles(options))
}

/** Loads the active model of a kind, or returns `undefined` without one. */
export async function loadActive(registry: ModelRegistry, kind?: ModelKind): Promise<Model | undefined> {
  const id = await registry.activeId(kind)
  return id === undefined ? undefined : registry.loadUsable(id)
}
