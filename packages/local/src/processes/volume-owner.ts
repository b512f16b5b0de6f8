import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { readFileIfPresent, writeFileAtomic } from '../files/atomic-file.ts'
import { askRuntimeLater } from './container-runtime.ts'
import type { Container } from './containers.ts'

/** A large volume takes long to change its owner. */
const chownMs = 3_600_000

export const ownerRecordOf = (directory: string) => join(directory, 'volume-owner')

/**
 * Makes the volume of a container writable for the user that it runs as: Docker gives a new volume to root, and an existing one
 * may belong to the user of an earlier release. Returns the options to add to its mount.
 */
export async function prepareVolume(options: {
  readonly container: Container
  readonly image: string
  readonly dataPath: string
  /** Replaces the user of the image. */
  readonly user: string | undefined
  /** The owner is recorded in this directory. */
  readonly directory: string
}): Promise<string[]> {
  const { container, image, dataPath, directory } = options
  const { runtime, name } = container
  const user =
    options.user ?? (await askRuntimeLater(runtime, ['image', 'inspect', '--format', '{{.Config.User}}', image]))
  const record = ownerRecordOf(directory)
  const isRoot = /^(0|root)?(:|$)/.test(user ?? '')
  if (readFileIfPresent(record) === user || (isRoot && !existsSync(record))) return []
  const mount = ['--volume', `${name}:${dataPath}`]
  const chown = ['run', '--rm', '--network', 'none', '--user', '0', '--entrypoint', 'chown', ...mount, image]
  const isOwned =
    isRoot ||
    (await askRuntimeLater(runtime, [...chown, '-Rh', user ?? '', dataPath], { extraMs: chownMs })) !== undefined
  // An image without `chown`. Podman does it while it mounts.
  if (!isOwned && runtime === 'podman') return ['U']
  if (!isOwned) {
    // Docker itself sets the owner of a directory that is copied over the volume.
    const [uid = 0, gid = uid] = (user ?? '').split(':').map((id) => Number(id) || 0)
    await askRuntimeLater(runtime, ['create', '--name', name, '--entrypoint', 'none', ...mount, image])
    await askRuntimeLater(runtime, ['cp', '-', `${name}:${dirname(dataPath)}`], {
      input: directoryArchive(basename(dataPath), uid, gid),
    })
    await askRuntimeLater(runtime, ['rm', '--force', name])
  }
  writeFileAtomic(record, user ?? '', { durable: true })
  return []
}

/** A tar archive with one empty directory that every user may write to. */
function directoryArchive(name: string, uid: number, gid: number): Buffer {
  const archive = Buffer.alloc(3 * 512)
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, '0')
  const fields = [
    [0, `${name}/`],
    [100, octal(0o777, 7)],
    [108, octal(uid, 7)],
    [116, octal(gid, 7)],
    [124, octal(0, 11)],
    [136, octal(0, 11)],
    // The checksum counts as blanks while it is computed. 5 is the type of a directory.
    [148, '        5'],
  ] as const
  for (const [offset, text] of fields) archive.write(text, offset)
  const checksum = archive.reduce((sum, byte) => sum + byte, 0)
  archive.write(`${octal(checksum, 6)}\0`, 148)
  return archive
}
