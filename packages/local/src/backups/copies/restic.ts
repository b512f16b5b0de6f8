import { spawn } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { isRecord, jsonFieldsIn } from '@windlass/interfaces/json-text'
import { maskValues } from '@windlass/interfaces/secret-names'
import { shellQuoted } from '@windlass/interfaces/shell-quoted'
import type { PlacedCommand } from '../placed-command.ts'
import { runOnKill } from '../run-on-kill.ts'

/** A restic repository with its credentials. */
export interface Repository {
  readonly address: string
  /** The state directory of the project that uses it. */
  readonly home: string
  /** The variables of restic, with the values of its secrets. */
  readonly secrets: Readonly<Record<string, string>>
  readonly sshKey?: string | undefined
  readonly hostKey?: string | undefined
  readonly inherited: Readonly<Record<string, string>>
}

export interface ResticRun {
  /** Exit codes besides 0 that are answers. */
  readonly allowed?: readonly number[]
  readonly directory?: string | undefined
  /** The command under which the files of a volume can be read. */
  readonly prefix?: readonly string[] | undefined
  /** A call that moves no data is interrupted after this time. */
  readonly limitMs?: number
  /** `backup` runs this command, and stores what it prints. */
  readonly source?: PlacedCommand
  /** This stream gets the output, and stays open. */
  readonly output?: Writable
  readonly report: (wait: string) => void
  readonly signal: AbortSignal
}

export const resticExit = { incomplete: 3, noRepository: 10 } as const
const resticSource = 'Install restic 0.17 or newer from https://restic.net, or from conda-forge.'
const reportMs = 15_000

/** Runs restic to its end. Throws `LOCAL_PROGRAM_MISSING` and `LOCAL_BACKUP_FAILED`. */
export async function restic(
  repository: Repository,
  words: readonly string[],
  { allowed = [], directory, prefix = [], limitMs, source, output: sink, report, signal }: ResticRun,
): Promise<{ readonly code: number; readonly output: string }> {
  const { address, secrets, inherited } = repository
  const scratch = mkdtempSync(join(tmpdir(), 'windlass-restic-'))
  const startedMs = Date.now()
  let problems = ''
  const lastProblems = (lines: number) =>
    maskValues(problems.trim().split('\n').slice(-lines).map(messageIn).join(' '), Object.values(secrets))
  const say = () => {
    const seconds = Math.round((Date.now() - startedMs) / 1_000)
    report(`restic ${words[0]} has run for ${seconds} s${problems && `: ${lastProblems(1)}`}`)
  }
  const timer = setInterval(say, reportMs)
  let limit: NodeJS.Timeout | undefined
  try {
    const [file = '', ...rest] = [...prefix, 'restic', ...sshOptions(repository, scratch), '--retry-lock=2m', ...words]
    const env = { ...inherited, ...secrets, RESTIC_REPOSITORY: address }
    // An interrupted restic removes its lock.
    const child = spawn(file, source ? [...rest, ...sourceArguments, ...source.command] : rest, {
      cwd: directory,
      env: { ...env, WINDLASS_SOURCE_SETUP: source && sourceSetup(source, Object.keys(env)) },
      stdio: ['ignore', 'pipe', 'pipe'],
      signal,
      killSignal: 'SIGINT',
    })
    if (limitMs !== undefined) limit = setTimeout(() => child.kill('SIGINT'), limitMs)
    child.stderr.on('data', (text) => {
      problems = `${problems}${text}`.slice(-65_536)
    })
    // If this process is killed, restic must stop too. Otherwise it would go on copying files that are in use again.
    using _ =
      child.pid === undefined
        ? undefined
        : runOnKill(['/bin/sh', '-c', 'kill -INT "$1"', 'sh', String(child.pid)], { env: {} })
    const ended = new Promise<number>((resolve, reject) =>
      child.on('error', reject).on('close', (code) => resolve(code ?? 1)),
    )
    if (sink) child.stdout.pipe(sink, { end: false })
    // An interrupted restic would wait for ever to write to a sink that takes no more.
    if (sink) child.on('error', () => child.stdout.unpipe().resume())
    const [code, output] = await Promise.all([ended, sink ? '' : textOf(child.stdout)])
    if (code === 0 || allowed.includes(code)) return { code, output }
    const ending = child.killed ? 'got no response in time' : `failed with exit code ${code}`
    throw new CodedError('LOCAL_BACKUP_FAILED', `restic ${words[0]} ${ending}: ${lastProblems(4)}`, {
      hint: `Check the destination, the password and the free space. ${resticSource}`,
    })
  } catch (cause) {
    signal.throwIfAborted()
    if (systemCode(cause) !== 'ENOENT') throw cause
    throw new CodedError('LOCAL_PROGRAM_MISSING', 'The program `restic` is not installed on this machine.', {
      hint: resticSource,
    })
  } finally {
    clearInterval(timer)
    clearTimeout(limit)
    deleteOwn(scratch)
  }
}

/** restic passes its own variables on, so a shell exchanges them. As arguments, they would show in the list of processes. */
const sourceArguments = [
  '--stdin-from-command',
  '--',
  '/bin/sh',
  '-ec',
  'eval "$WINDLASS_SOURCE_SETUP"; exec "$@"',
  'sh',
]

function sourceSetup({ env, cwd }: PlacedCommand, ofRestic: readonly string[]): string {
  const isShellName = (name: string) => /^[a-z_]\w*$/i.test(name)
  return [
    `unset WINDLASS_SOURCE_SETUP ${ofRestic.filter(isShellName).join(' ')}`,
    ...Object.entries(env).flatMap(([name, value]) =>
      isShellName(name) ? `export ${name}=${shellQuoted(value)}` : [],
    ),
    `cd ${shellQuoted(cwd)}`,
  ].join('\n')
}

/** Returns the text of a line of restic's error output, which `--json` wraps in an object. */
function messageIn(line: string): string {
  const { message, error } = jsonFieldsIn(line)
  return String(message ?? (isRecord(error) ? error['message'] : undefined) ?? line).replace(/^subprocess \S+: /, '')
}

async function textOf(stream: AsyncIterable<Buffer>): Promise<string> {
  return Buffer.concat(await Array.fromAsync(stream)).toString()
}

function sshOptions({ sshKey, hostKey }: Repository, scratch: string): string[] {
  if (sshKey === undefined) return []
  const [key, hosts] = [join(scratch, 'key'), join(scratch, 'hosts')]
  writeFileSync(key, `${sshKey}\n`, { mode: 0o600 })
  writeFileSync(hosts, `destination ${hostKey ?? ''}\n`)
  const known = hostKey === undefined ? '' : ` -o HostKeyAlias=destination -o UserKnownHostsFile=${hosts}`
  return ['--option', `sftp.args=-i ${key} -o BatchMode=yes -o StrictHostKeyChecking=yes${known}`]
}
