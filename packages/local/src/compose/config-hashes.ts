import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { digestOf } from '@windlass/target/canonical-json'
import { z } from 'zod'
import { ensureHome, type Home } from '../files/home.ts'
import { firstVersionSchema } from '../files/json-document.ts'
import { defineFile } from '../files/record-file.ts'
import { launchedPartOf } from '../state/compose-replicas.ts'
import { composeLabels } from './engine-containers.ts'

/*
 * `docker compose up` and `run` leave a container alone if its labels have the hash of its service and the ID of its image. The
 * hashes are stored beside the release, because another version of compose may compute others, which must restart nothing.
 */

const hashesFile = defineFile({
  name: 'records/compose-hashes.json',
  schema: z.object({ version: firstVersionSchema, hashes: z.record(z.string(), z.string()) }),
  onDamage: 'ignore',
  loss: '`docker compose up` replaces the containers that are created from now on.',
  remedy: 'Run `windlass deploy`, which writes it again.',
})

/** Those of earlier releases stay for a rollback. */
const keptHashes = 500

const readHashes = (home: Home) => hashesFile.read(hashesFile.pathIn(home))?.hashes ?? {}

/** Stores the hashes of the containers whose `projects` were read. */
export function recordConfigHashes(
  home: Home,
  containers: ReadonlyMap<string, ComposeContainer>,
  projects: ReadonlyMap<string, Readonly<Record<string, string>>> | undefined,
): void {
  const stored = readHashes(home)
  const read = new Map<string, string>()
  for (const container of containers.values()) {
    const hash = projects?.get(container.project)?.[container.service]
    if (hash !== undefined) read.set(digestOf(launchedPartOf(container)), hash)
  }
  if ([...read].every(([digest, hash]) => stored[digest] === hash)) return
  const earlier = Object.entries(stored).filter(([digest]) => !read.has(digest))
  ensureHome(home)
  hashesFile.write(hashesFile.pathIn(home), {
    version: 1,
    hashes: Object.fromEntries([...earlier.slice(-keptHashes), ...read]),
  })
}

/** Returns the labels with which compose finds a container up to date, for as long as its files describe that container. */
export function upToDateLabels(home: Home, container: ComposeContainer): Readonly<Record<string, string>> {
  const hash = readHashes(home)[digestOf(container)]
  return hash ? { [composeLabels.hash]: hash, [composeLabels.image]: `sha256:${container.imageId}` } : {}
}
