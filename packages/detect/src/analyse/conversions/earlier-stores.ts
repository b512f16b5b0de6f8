import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { readIfPresent } from '../../read/files/shared-files.ts'

/** Up to format 2, Redis had the labels in a hash of this name. */
export const earlierLabelsKey = 'labels'

/** Up to format 2, the labels were one list in a file. */
export async function earlierLabels(directory: string): Promise<unknown> {
  return JSON.parse((await readIfPresent(join(directory, 'labels.json')))?.toString() || '[]')
}

/** Renames the file of a waiting withdrawal, which had its own suffix up to format 11. Returns the name that a file has now. */
export async function renamedDelivery(directory: string, name: string): Promise<string> {
  const current = name.replace(/\.withdrawal$/, '.json')
  if (current !== name) await rename(join(directory, name), join(directory, current))
  return current
}
