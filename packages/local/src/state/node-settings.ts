import { createHash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import type { FileChange } from '@windlass/target/observation'
import { z } from 'zod'
import { listFiles } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { type DesiredReplica, readDesiredSets } from './desired-set.ts'
import { type ReplicaStatus, readSetStatus } from './set-status.ts'

/*
 * A CometBFT node reads its settings from its data, and only at its start. They are no part of a revision, because no rollback
 * brings them back. Instead, they are compared with those that the present process has started with.
 */

const settingsFile = defineFile({
  name: 'volumes/*.settings',
  schema: z.object({
    version: z.literal(1),
    /** When the process was started. */
    startedAtMs: z.number(),
    /** The digest of each file, by its path in the data. */
    files: z.record(z.string(), z.string()),
  }),
  onDamage: 'ignore',
  loss: 'A deploy does not apply earlier edits of the `config.toml` and `app.toml` of that node.',
})

const fileNames = ['config.toml', 'app.toml']
/** A start script or the node itself may write these files. That is over once the node is ready, or after this time. */
const settlingMs = 30_000

/** Records the settings of a running node, once for each of its processes. */
export function recordNodeSettings(home: Home, { name, launch }: DesiredReplica, status: ReplicaStatus): void {
  const { startedAtMs, readiness } = status
  if (startedAtMs === null || launch.container) return
  if (readiness.state !== 'ready' && Date.now() - startedAtMs < settlingMs) return
  const path = settingsFile.pathIn(home, name)
  if (settingsFile.read(path)?.startedAtMs === startedAtMs) return
  const files = settingsIn(launch.dataDirectory).flatMap((file) => {
    const digest = digestOfFile(join(launch.dataDirectory, file))
    return digest === undefined ? [] : [[file, digest] as const]
  })
  if (files.length > 0) settingsFile.write(path, { version: 1, startedAtMs, files: Object.fromEntries(files) })
}

/** Lists the settings that were edited since the present process of a node has read them. A deleted file is no edit. */
export function editedSettings(home: Home, status: ReplicaStatus | undefined): readonly FileChange[] {
  if (!status?.process) return []
  const recorded = settingsFile.read(settingsFile.pathIn(home, status.name))
  if (recorded?.startedAtMs !== status.startedAtMs) return []
  return Object.entries(recorded.files).flatMap(([path, from]) => {
    const to = digestOfFile(join(home.data, status.name, path))
    return to === undefined || to === from ? [] : { path, from, to }
  })
}

/** One sentence for each node that runs without an edit of its settings. */
export function editedSettingsNotes(home: Home): readonly string[] {
  return readDesiredSets(home)
    .flatMap(({ id }) => readSetStatus(home, id)?.replicas ?? [])
    .flatMap((status) => {
      const paths = editedSettings(home, status).map(({ path }) => path)
      const { name } = status
      if (paths.length === 0) return []
      return `${name} has not read your edit of ${paths.join(' and ')}. Deploy, or \`windlass restart ${name}\`.`
    })
}

export function forgetNodeSettings(home: Home, replica: string): void {
  deleteOwn(settingsFile.pathIn(home, replica))
}

/** This is checked for every program, every few seconds. A directory with more entries is a store, and holds no home. */
const mostEntries = 30

/** The home of a node is its data directory, or a directory in that, such as `.gaia`. */
function settingsIn(dataDirectory: string): readonly string[] {
  const names = ifReadable(() => listFiles(dataDirectory)) ?? []
  return ['', ...(names.length > mostEntries ? [] : names)]
    .map((nodeHome) => join(nodeHome, 'config'))
    .filter((config) => existsSync(join(dataDirectory, config, 'genesis.json')))
    .flatMap((config) => fileNames.map((name) => join(config, name)))
}

function digestOfFile(path: string): string | undefined {
  return ifReadable(() => createHash('sha256').update(readFileSync(path)).digest('hex').slice(0, 12))
}
