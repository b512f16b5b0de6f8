import { existsSync, readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ifReadable, isDirectory } from '../files/file-facts.ts'
import type { PlacedCommand } from './placed-command.ts'

const script = fileURLToPath(new URL('./isolate.sh', import.meta.url))
const unshare = '/usr/bin/unshare'

/** The packages of these databases put their sockets and lock files here. */
const socketDirectories = ['/run/postgresql', '/run/mysqld', '/run/mongodb', '/run/redis']
/** The names of users are looked up through these sockets. */
const nameService = /\/(nscd|sss|userdb|nslcd)\//

interface Isolation {
  /** This directory takes the place of `dataDirectory`, beside which it lies. */
  readonly staged: string
  readonly dataDirectory: string
  /** The directories of /tmp that occur in the paths, arguments and variables of this program stay visible. */
  readonly program: PlacedCommand
  /** Whether all processes end with the command, also daemons. Some containers forbid the namespace for that. */
  readonly hasOwnProcesses: boolean
}

/** Wraps a command so that it reaches neither the network nor the sockets of this machine, and sees other data. */
export function isolatedCommand(command: readonly string[], isolation: Isolation): readonly string[] {
  const { uid, gid } = userInfo()
  // Without root, mounts need a user namespace. A second one gives the command its user back.
  const asRoot = uid === 0 ? [] : ['--user', '--map-root-user']
  const asUser = uid === 0 ? [] : [unshare, '--user', `--map-user=${uid}`, `--map-group=${gid}`, '--']
  const processes = isolation.hasOwnProcesses ? ['--pid', '--kill-child', '--mount-proc'] : []
  const namespaces = [...asRoot, ...processes, '--net', '--ipc', '--mount', '--propagation', 'slave']
  const steps = [...dataSteps(isolation), ...temporarySteps(command, isolation.program), ...socketSteps()]
  return [unshare, ...namespaces, '--', '/bin/bash', script, ...steps, '--', ...asUser, ...command]
}

/** A lost data directory is not created as a mount point, because its replica would then start empty. */
function dataSteps({ staged, dataDirectory }: Isolation): readonly string[] {
  if (existsSync(dataDirectory)) return ['bind', staged, dataDirectory]
  return ['cover', dirname(dataDirectory), 'show', basename(staged), basename(dataDirectory)]
}

/** Gives the program a /tmp of its own, unless its code lies directly there. */
function temporarySteps(agent: readonly string[], { command, env, cwd }: PlacedCommand): readonly string[] {
  if (cwd === '/tmp' || command.slice(0, 2).some((path) => dirname(path) === '/tmp')) return []
  const mentioned = [...agent, ...command, ...Object.values(env), cwd]
  const names = new Set(mentioned.flatMap((text) => text.match(/(?<=\/tmp\/)[^/:'"]+/g) ?? []))
  const shown = [...names].filter((name) => !/^\.\.?$/.test(name) && isDirectory(join('/tmp', name)))
  return ['cover', '/tmp', ...shown.flatMap((name) => ['show', name, name])]
}

function socketSteps(): readonly string[] {
  return [
    // The dot leaves out a directory that this user cannot enter.
    ...socketDirectories.filter((path) => isDirectory(`${path}/.`)).flatMap((path) => ['cover', path]),
    ...boundSockets().flatMap((path) => (nameService.test(path) ? [] : ['hide', path])),
  ]
}

function boundSockets(): readonly string[] {
  const table = ifReadable(() => readFileSync('/proc/self/net/unix', 'utf8')) ?? ''
  return [...new Set(table.match(/(?<= )\/.*/g))]
}
