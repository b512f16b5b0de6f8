import { readdir, readlink } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import type { DataMount } from './compose-mounts.ts'

type Mount = Pick<DataMount, 'directory' | 'target'>

/**
 * Lists the links in the copied mounts of a container that lead out of them, with their paths in the container. They are not
 * refused: only the container could tell whether data or a part of its image lies behind one.
 */
export async function outsideLinks(mounts: readonly Mount[]): Promise<readonly string[]> {
  const isCopied = (path: string) => mounts.some(({ target }) => `${path}/`.startsWith(posix.join(target, '/')))
  const found: string[] = []
  const open = [...mounts]
  for (const { directory, target } of open)
    for (const entry of await readdir(directory, { withFileTypes: true }).catch(mayFail({ fallback: [] }))) {
      const inner = { directory: join(directory, entry.name), target: posix.join(target, entry.name) }
      if (entry.isDirectory()) open.push(inner)
      if (!entry.isSymbolicLink()) continue
      const behind = posix.resolve(target, await readlink(inner.directory).catch(mayFail({ fallback: '.' })))
      if (!isCopied(behind) && !/^\/(dev|proc|usr)\/|\.sock$/.test(behind)) found.push(`${inner.target} to ${behind}`)
    }
  return found
}
