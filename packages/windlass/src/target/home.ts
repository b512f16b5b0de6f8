import { accessSync, constants, existsSync, readdirSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { composeFileNames } from '@windlass/stack/compose-description'

const homeName = '.windlass'
const stackFileNames = ['windlass.yaml', 'windlass.yml']

/**
 * The state directory of the local release: `--home`, else `WINDLASS_HOME`, else the nearest `.windlass` in this
 * directory or above it (so that commands work from anywhere inside a project), else the one beside the given `file`.
 * A new one is beside the project's stack file, or here. If the named directory holds other files, the state is in `.windlass`
 * inside it. The search ends at the folder of a compose project.
 */
export function findHome(options: {
  readonly flag: string | undefined
  readonly environment: NodeJS.ProcessEnv
  readonly directory: string
  readonly file?: string | undefined
}): string {
  const named = options.flag ?? options.environment.WINDLASS_HOME
  if (named !== undefined) {
    const directory = resolve(options.directory, named)
    return isSharedDirectory(directory) ? join(directory, homeName) : directory
  }
  for (let directory = options.directory; ; directory = dirname(directory)) {
    const candidate = join(directory, homeName)
    if (existsSync(candidate)) return candidate
    if (dirname(directory) === directory || isComposeProject(directory)) break
  }
  const stackFile = findStackFile(options.directory)
  return homeBeside(options) ?? join(stackFile === undefined ? options.directory : dirname(stackFile), homeName)
}

interface NamedFile {
  readonly directory: string
  readonly file?: string | undefined
}

/** The state directory beside a file, if there is one. */
export function homeBeside({ directory, file }: NamedFile): string | undefined {
  const home = file && resolve(directory, dirname(file), homeName)
  return home && existsSync(home) ? home : undefined
}

/** A folder stands for the stack file in it. */
export function stackFileAt({ directory, file }: NamedFile): string | undefined {
  const inside = file ? stackFileNames.map((name) => join(file, name)) : []
  return inside.find((path) => existsSync(resolve(directory, path))) ?? file
}

/**
 * The path of the nearest stack file in a directory or above it. The search ends at the top of a project: a folder with a release,
 * a Git repository or a compose file. It does not enter a folder of another owner, such as /tmp, because a stack file runs programs.
 */
export function findStackFile(directory: string): string | undefined {
  const has = (name: string) => existsSync(join(directory, name))
  const name = stackFileNames.find(has)
  if (name !== undefined) return join(directory, name)
  const parent = dirname(directory)
  const isTop = parent === directory || [homeName, '.git', ...composeFileNames].some(has)
  return isTop || ownerOf(parent) !== ownerOf(directory) ? undefined : findStackFile(parent)
}

/** A stack file comes before a compose file, and its release may be stored further up. */
function isComposeProject(directory: string): boolean {
  const has = (names: readonly string[]) => names.some((name) => existsSync(join(directory, name)))
  return has(composeFileNames) && !has(stackFileNames)
}

/** Directories in a state directory; loading the local target for them would delay every command. */
const ownNames = /^(config|data|desired|lease|logs|programs|records|secrets|status|supervisor|volumes)$/

/** Whether a directory has other files, but no release. */
function isSharedDirectory(directory: string): boolean {
  if (basename(directory) === homeName) return false
  try {
    const names = readdirSync(directory)
    return !names.includes('lease') && names.some((name) => !ownNames.test(name))
  } catch {
    return false
  }
}

const causes: Readonly<Record<string, string>> = {
  EROFS: 'the file system is read-only',
  EACCES: 'this user has no write permission',
  EPERM: 'this user has no write permission',
  ENOSPC: 'the disk is full',
  EDQUOT: 'the disk quota of this user is used up',
}

/** Explains a system error that comes from writing the local release; `undefined` for any other error. */
export function unwritableHome(error: unknown, home: string): CodedError | undefined {
  if (!(error instanceof Error)) return undefined
  const { code = '', path } = error as NodeJS.ErrnoException
  const owner =
    path?.startsWith(home) && existsSync(home) && ['EACCES', 'EPERM'].includes(code) ? ownerOf(path) : undefined
  if (owner !== undefined && owner !== process.getuid?.()) {
    const user = owner === 0 ? 'root' : `the user with ID ${owner}`
    return new CodedError('WINDLASS_HOME_UNWRITABLE', `The release in ${home} belongs to ${user}.`, {
      hint: `Run the command as that user${owner === 0 ? ', with `sudo`' : ''}, or choose another directory with --home.`,
      cause: error,
    })
  }
  // A directory that cannot be created on a read-only file system is reported as missing.
  const reason = path?.startsWith(home) ? (causes[code] ?? obstacleTo(home)) : undefined
  if (reason === undefined) return unwritableHome(error.cause, home)
  return new CodedError('WINDLASS_HOME_UNWRITABLE', `Cannot store the release in ${home}: ${reason}.`, {
    hint: 'Choose a writable directory with --home or WINDLASS_HOME.',
    cause: error,
  })
}

/** The owner of a file, or of the nearest directory above it that this user can see. */
function ownerOf(path: string): number | undefined {
  try {
    return statSync(path).uid
  } catch {
    return dirname(path) === path ? undefined : ownerOf(dirname(path))
  }
}

function obstacleTo(directory: string): string | undefined {
  if (!existsSync(directory)) return obstacleTo(dirname(directory))
  try {
    accessSync(directory, constants.W_OK)
    return undefined
  } catch (error) {
    return causes[String((error as NodeJS.ErrnoException).code)]
  }
}
