import { basename, isAbsolute } from 'node:path'
import { isRecord } from '../path.ts'

/**
 * Reduces the paths in a description, or in a part of one, to file names. A cluster gets the content of secret files, charts and
 * manifests, so two descriptions that differ only in the folder of their checkout mean the same there.
 */
export function withoutFolders<Described>(described: Described): Described {
  if (Array.isArray(described)) return described.map(withoutFolders) as Described
  if (!isRecord(described)) return described
  const paths = pathKeysOf(described)
  const entries = Object.entries(described).map(([key, value]) => {
    if (paths.includes(key)) return [key, Array.isArray(value) ? value.map(fileName) : fileName(value)]
    return [key, keysOfPrograms.includes(key) && 'kind' in described ? value : withoutFolders(value)]
  })
  return Object.fromEntries(entries)
}

/** A path below these keys of a component is one of its container. */
const keysOfPrograms = ['config', 'objects', 'values']

function pathKeysOf({ from, kind }: Readonly<Record<string, unknown>>): readonly string[] {
  if (kind === 'chart') return ['chart', 'valuesFiles']
  return from === 'file' || kind === 'manifests' ? ['path'] : []
}

function fileName(path: unknown): unknown {
  return typeof path === 'string' && isAbsolute(path) ? basename(path) : path
}

/** Returns the form in which two descriptions of a stack are compared. On one machine, the folder is part of a release. */
export function comparableDescription<Described>(description: Described): Described {
  return Object(description).target === 'local' ? description : withoutFolders(description)
}
