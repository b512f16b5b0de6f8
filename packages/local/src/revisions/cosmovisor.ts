import { basename, dirname, join } from 'node:path'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { entriesOf, fileAt, ifReadable, isDirectory, isExecutable, realDirectory } from '../files/file-facts.ts'
import { homeAt } from '../files/home.ts'
import { processesOf, variableOf } from '../processes/stray-processes.ts'

interface Cosmovisor {
  readonly folder: string
  /** The file names of the chain's program. */
  readonly programs: readonly string[]
  readonly downloads: boolean
  readonly keepsCase: boolean
}

/** Reads the settings of Cosmovisor from the processes of a replica, because a start script may set them. */
function findCosmovisor(dataDirectory: string): Cosmovisor | undefined {
  const pids = processesOf(dataDirectory)
  const variable = (name: string) => pids.map((pid) => variableOf(pid, name)).find(Boolean)
  const folder = join(variable('DAEMON_HOME') ?? dataDirectory, 'cosmovisor')
  if (!isDirectory(folder)) return undefined
  const config = ifReadable(() => readFileIfPresent(join(folder, 'config.toml'))) ?? ''
  const setting = (name: string) =>
    variable(name) ?? new RegExp(`^${name}\\s*=\\s*["']?([^"'\\s]+)`, 'im').exec(config)?.[1]
  const name = setting('DAEMON_NAME')
  return {
    folder,
    programs: name ? [name] : entriesOf(join(folder, 'current/bin')).map((entry) => entry.name),
    downloads: setting('DAEMON_ALLOW_DOWNLOAD_BINARIES')?.toLowerCase() === 'true',
    keepsCase: setting('COSMOVISOR_DISABLE_RECASE')?.toLowerCase() === 'true',
  }
}

/** The paths of the programs that Cosmovisor runs now for a replica. They change with each upgrade. */
export function currentPrograms(dataDirectory: string): readonly { readonly name: string; readonly file: string }[] {
  const { folder = '', programs = [] } = findCosmovisor(dataDirectory) ?? {}
  return programs.map((program) => {
    const directory = realDirectory(join(folder, 'current/bin'))
    return { name: `${program} of ${basename(dirname(directory))}`, file: join(directory, program) }
  })
}

/** Whether Cosmovisor has or will download the program for an upgrade plan. It is `unknown` if the replica has no such folder. */
export function stagedProgram(root: string, replica: string, plan: string): 'ready' | 'missing' | 'unknown' {
  const cosmovisor = findCosmovisor(join(homeAt(root).data, replica))
  if (cosmovisor === undefined) return 'unknown'
  const { folder, programs, downloads } = cosmovisor
  const bin = join(folder, 'upgrades', folderNameOf(plan, cosmovisor), 'bin')
  const staged = entriesOf(bin)
    .map(({ name }) => join(bin, name))
    .filter((file) => programs.length === 0 || programs.includes(basename(file)))
    .flatMap((file) => fileAt(file) ?? [])
  return downloads || staged.some(isExecutable) ? 'ready' : 'missing'
}

/** Returns the name of the folder below `upgrades` that the Cosmovisor of a replica opens for a plan. */
export function upgradeFolder(root: string, replica: string, plan: string): string {
  return folderNameOf(plan, findCosmovisor(join(homeAt(root).data, replica)))
}

/** Cosmovisor converts the name to lower case by default, and escapes it with Go's `url.PathEscape`. */
function folderNameOf(plan: string, cosmovisor: Cosmovisor | undefined): string {
  const escaped = (text: string) => Buffer.from(text).toString('hex').toUpperCase().replace(/../g, '%$&')
  return (cosmovisor?.keepsCase ? plan : plan.toLowerCase()).replace(/[^\w.~$&+:=@-]+/g, escaped)
}
