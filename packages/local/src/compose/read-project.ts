import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { entriesOf, fileAt, isDirectory } from '../files/file-facts.ts'
import { runCommand } from '../run-command.ts'

export interface ProjectChoice {
  /** Compose is called in this directory. Paths are absolute. */
  readonly directory: string
  readonly files: readonly string[]
  readonly envFiles: readonly string[]
  readonly profiles: readonly string[]
  readonly project?: string | undefined
}

export interface ReadProject {
  /** The output of `docker compose config --format json`. */
  readonly json: string
  /** The compose files themselves. */
  readonly texts: readonly string[]
  /** Compose has printed these warnings, for example about variables that are not set. */
  readonly warnings: readonly string[]
  /** The hash by which compose recognises an up-to-date container, by service. */
  readonly hashes: Readonly<Record<string, string>>
}

const composePrograms = [['docker', 'compose'], ['docker-compose'], ['podman', 'compose']] as const
/**
 * Reading the YAML output of compose is no workaround, because it leaves long hexadecimal strings, such as addresses,
 * unquoted.
 */
const sshKeyHint =
  'Your file is valid, but compose cannot pass on a path under `build.ssh`. Add the key with `ssh-add`, and write `ssh: [default]`.'

interface Surroundings {
  readonly environment: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}

/** Lets compose read its files; it needs no engine for that. Throws `LOCAL_PROGRAM_MISSING` and `LOCAL_PROGRAM_FAILED`. */
export async function readProject(choice: ProjectChoice, surroundings: Surroundings): Promise<ReadProject> {
  const { program, version } = await findCompose(choice, surroundings)
  const command = [...program, ...optionsOf(choice), 'config', '--format', 'json']
  const { isDone, stdout, stderr } = await run(choice, command, surroundings)
  if (isDone)
    return {
      json: withExplicitCreation(stdout, version),
      texts: textsOf(choice.files, choice.directory),
      warnings: warningsIn(stderr),
      hashes: await hashesOf(program, stdout, surroundings),
    }
  const message = `\`${program.join(' ')} config\` cannot read the project: ${withoutValues(stderr).slice(-2_000)}`
  const hint = stderr.includes('types.SSHKey') ? sshKeyHint : 'Correct the file that it names.'
  throw new CodedError('LOCAL_PROGRAM_FAILED', message, { hint })
}

/** Compose 2 leaves `env_file` out of the hashes that it prints, so it is asked about its own output, which has those variables. */
async function hashesOf(
  program: readonly string[],
  json: string,
  { environment, signal }: Surroundings,
): Promise<ReadProject['hashes']> {
  const command = [...program, '--file=-', '--profile=*', 'config', '--hash=*']
  const { stdout } = await runCommand(command, { env: environment, input: json, signal })
  return Object.fromEntries([...stdout.matchAll(/^(\S+) ([0-9a-f]{64})$/gm)].map((line) => line.slice(1)))
}

/** Returns the words that call compose for a project. Throws `LOCAL_PROGRAM_MISSING`. */
export async function composeCommand(choice: ProjectChoice, surroundings: Surroundings): Promise<readonly string[]> {
  return [...(await findCompose(choice, surroundings)).program, ...optionsOf(choice)]
}

/** Runs a command of compose in the directory of a project. Throws `LOCAL_PROGRAM_FAILED`. */
export async function runCompose(
  choice: ProjectChoice,
  command: readonly string[],
  surroundings: Surroundings,
): Promise<void> {
  const { isDone, stderr } = await run(choice, command, surroundings)
  if (isDone) return
  throw new CodedError(
    'LOCAL_PROGRAM_FAILED',
    `\`${command.join(' ')}\` failed: ${withoutValues(stderr).slice(-2_000)}`,
    {
      hint: `Correct what compose reports, and run that command in ${choice.directory}.`,
    },
  )
}

async function run({ directory }: ProjectChoice, command: readonly string[], { environment, signal }: Surroundings) {
  const cwd = isDirectory(directory) ? directory : undefined
  const { state, stdout, stderr } = await runCommand(command, { cwd, env: environment, signal })
  return { isDone: state === 'succeeded', stdout, stderr: stderr.trim() }
}

function optionsOf({ files, envFiles, profiles, project }: ProjectChoice): readonly string[] {
  return [
    ...files.flatMap((file) => ['--file', file]),
    ...envFiles.flatMap((file) => ['--env-file', file]),
    ...profiles.map((profile) => `--profile=${profile}`),
    ...(project === undefined ? [] : [`--project-name=${project}`]),
  ]
}

async function findCompose(choice: ProjectChoice, surroundings: Surroundings) {
  for (const program of composePrograms) {
    const { isDone, stdout: version } = await run(choice, [...program, 'version'], surroundings)
    // The first version and podman-compose cannot write JSON.
    if (isDone && version.includes('Docker Compose version')) return { program, version }
  }
  throw new CodedError(
    'LOCAL_PROGRAM_MISSING',
    'Compose files are read by Docker Compose 2 or newer, which is not installed.',
    {
      hint: 'Install it as the plugin `docker compose`, or as the program `docker-compose`. It also works beside Podman.',
    },
  )
}

/** Compose 2 leaves `create_host_path` out if it is false, and later versions if it is true. */
function withExplicitCreation(json: string, version: string): string {
  if (!/version v?2\./.test(version)) return json
  const explicit = (key: string, value: unknown) =>
    key === 'volumes' && Array.isArray(value)
      ? value.map((volume) =>
          volume?.bind ? { ...volume, bind: { create_host_path: false, ...volume.bind } } : volume,
        )
      : value
  return JSON.stringify(JSON.parse(json, explicit))
}

/**
 * Reads the given compose files. If none are given, it reads every YAML file in `directory`, since compose may have
 * used any.
 */
function textsOf(files: readonly string[], directory: string): string[] {
  const found = () => entriesOf(directory).flatMap(({ name }) => (/\.ya?ml$/.test(name) ? join(directory, name) : []))
  return (files.length > 0 ? files : found()).filter(fileAt).map((file) => readFileIfPresent(file) ?? '')
}

function warningsIn(stderr: string): string[] {
  const messages = [...stderr.matchAll(/msg="(.*)"$/gm)].map(([, message = '']) => message.replaceAll('\\"', '"'))
  return [...new Set(messages.filter((message) => !message.includes('obsolete')))]
}

/** Compose quotes the line of a file with variables that it cannot read. */
function withoutValues(stderr: string): string {
  return stderr.replaceAll(/(unterminated quoted value|in variable name|[Ii]nvalid template:) .*/g, '$1 (hidden)')
}
