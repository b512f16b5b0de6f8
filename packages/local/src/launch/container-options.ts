import { createHash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Mount, PublishedPort } from '@windlass/interfaces/container-settings'

export function publishOptions(published: readonly PublishedPort[]): string[] {
  return published.flatMap(({ address, port = '', inside, protocol }) => {
    const host =
      address === undefined ? [port].filter(Boolean) : [address.includes(':') ? `[${address}]` : address, port]
    return ['--publish', `${[...host, inside].join(':')}${protocol === 'tcp' ? '' : `/${protocol}`}`]
  })
}

/** The options for mounts whose volumes have their names. Writes texts to files below the `directory` of the replica. */
export function mountOptions(mounts: readonly Mount[], directory: string): string[] {
  return mounts.flatMap((mount) => {
    // `z` lets containers read the file under SELinux.
    if (mount.kind === 'text') return ['--volume', `${fileWith(mount, directory)}:${mount.target}:ro,z`]
    const source = mount.kind === 'volume' ? mount.name : mount.source
    // Without a mode, Docker relabels a volume at the path that it had at first, which fails once its data root has moved.
    return ['--volume', `${source}:${mount.target}:${mount.options.join(',') || 'rw'}`]
  })
}

/** The program may run as any user. No other user can enter the directory. */
function fileWith({ text, mode = 0o555 }: Extract<Mount, { readonly kind: 'text' }>, directory: string): string {
  const path = join(directory, 'mounted', createHash('sha256').update(`${mode} ${text}`).digest('hex'))
  mkdirSync(join(directory, 'mounted'), { recursive: true, mode: 0o700 })
  if (existsSync(path)) chmodSync(path, 0o600)
  writeFileSync(path, text, { flush: true })
  chmodSync(path, mode | 0o444)
  return path
}
