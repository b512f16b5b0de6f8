import { userInfo } from 'node:os'
import { fileURLToPath } from 'node:url'
import { runCommand } from '../run-command.ts'

/** A file that one program sees in the place of another. */
export interface Mount {
  readonly file: string
  readonly over: string
}

const mountScript = fileURLToPath(new URL('./mount-and-run.sh', import.meta.url))

/** A command that runs another one in a mount namespace of its own. Without root that takes a user namespace, with the same user. */
export function withMounts(mounts: readonly Mount[], command: readonly string[]): readonly string[] {
  const { uid, gid } = userInfo()
  const asRoot = uid === 0 ? [] : ['--user', '--map-root-user']
  const asUser = uid === 0 ? [] : [unshare, '--user', `--map-user=${uid}`, `--map-group=${gid}`, '--']
  return [
    ...[unshare, ...asRoot, '--mount', '--propagation', 'slave', '--', '/bin/bash', mountScript],
    ...mounts.flatMap(({ file, over }) => [file, over]),
    ...['--', ...asUser, ...command],
  ]
}

const unshare = '/usr/bin/unshare'

/** Whether this system lets the user mount a file for one program. Containers and some distributions forbid it. */
export async function canMount(file: string): Promise<boolean> {
  return (await runCommand(withMounts([{ file, over: file }], ['/bin/true']))).state === 'succeeded'
}
