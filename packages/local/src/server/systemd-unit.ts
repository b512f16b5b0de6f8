import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { homedir, userInfo } from 'node:os'
import { dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { digestOf } from '@windlass/target/canonical-json'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { directoryChanges } from '../files/directory-changes.ts'
import { ensureHome, type Home } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import { supervisorEntry } from '../supervisor-entry.ts'
import { runningService, updateServiceRecord } from './service-record.ts'
import { isLingering } from './user-manager.ts'

const isRoot = () => userInfo().uid === 0
const startMs = 60_000

/** The name stays the same for a state directory, whichever stack it holds. */
function unitOf(home: Home): { readonly name: string; readonly path: string } {
  const name = `windlass-${digestOf(home.root).slice(0, 8)}.service`
  return { name, path: join(isRoot() ? '/etc/systemd/system' : join(homedir(), '.config/systemd/user'), name) }
}

/** Returns the command that systemd runs at boot. */
export function unitCommand(home: Home): readonly string[] {
  return [process.execPath, supervisorEntry, home.root, 'service']
}

/** systemd gives `%` a meaning everywhere, and `$` in commands. */
function unitText(home: Home, stack: string): string {
  const plain = (text: string) => text.replaceAll('%', '%%')
  const quoted = (word: string) => `"${plain(word).replaceAll(/["\\]/g, '\\$&')}"`
  const command = unitCommand(home).map((word) => quoted(word).replaceAll('$', '$$$$'))
  return `[Unit]
Description=Windlass: ${stack}
Wants=network-online.target
After=network-online.target time-sync.target docker.service
RequiresMountsFor=${quoted(home.root)}
ConditionPathExists=${plain(home.desired)}
StartLimitIntervalSec=0

[Service]
ExecStart=${command.join(' ')}
Restart=on-failure
RestartSec=5
# Windlass stops the programs itself, in order, each with its own time.
KillMode=mixed
TimeoutStopSec=1h
OOMPolicy=continue
LimitNOFILE=524288
TasksMax=infinity

[Install]
WantedBy=${isRoot() ? 'multi-user.target' : 'default.target'}
`
}

function control(program: string, words: readonly string[]): string | undefined {
  const { state, stderr, ending } = runCommandSync([program, ...words])
  return state === 'succeeded'
    ? undefined
    : `\`${program} ${words.join(' ')}\` failed: ${stderr.trim() || `it ${ending}`}`
}

const systemctl = (...words: readonly string[]) => control('systemctl', [...(isRoot() ? [] : ['--user']), ...words])

export function hasSystemd(): boolean {
  return existsSync('/run/systemd/system')
}

export const mayInstallUnit = () => isRoot() || isLingering()

/** Whether the release of a home starts with the machine. */
export function startsAtBoot(home: Home): boolean {
  return existsSync(unitOf(home).path) && systemctl('is-enabled', '--quiet', unitOf(home).name) === undefined
}

/** Whether the unit of a home runs, and starts Windlass from where this command has it. */
export function hasCurrentUnit(home: Home, stack: string): boolean {
  return runningService(home) !== undefined && readFileIfPresent(unitOf(home).path) === unitText(home, stack)
}

/** Installs and starts the unit of a home, or updates it without a restart. Throws `LOCAL_NO_SYSTEMD`. */
export async function installUnit(home: Home, stack: string, signal: AbortSignal): Promise<string> {
  const { name, path } = unitOf(home)
  const refuse = (problem: string | undefined) => {
    if (problem === undefined) return
    throw new CodedError('LOCAL_NO_SYSTEMD', `The release cannot start at boot: ${problem}`, {
      hint: 'Nothing was deployed. It needs systemd, and without root `sudo loginctl enable-linger $USER`.',
    })
  }
  refuse(hasSystemd() ? undefined : 'this machine does not run systemd.')
  refuse(/[\r\n]/.test(home.root) ? 'the path of the state directory has a line break.' : undefined)
  if (!mayInstallUnit()) refuse(control('loginctl', ['enable-linger']))
  ensureHome(home)
  updateServiceRecord(home, { command: [process.execPath, supervisorEntry] })
  try {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, unitText(home, stack), { flush: true })
  } catch (error) {
    refuse(`${describeError(error).message}.`)
  }
  refuse(systemctl('daemon-reload') ?? systemctl('enable', '--now', name))
  for await (const _ of directoryChanges([home.records], 200, AbortSignal.any([signal, AbortSignal.timeout(startMs)])))
    if (runningService(home)) return name
  signal.throwIfAborted()
  refuse(`${name} does not start; \`journalctl --unit ${name}\` says why.`)
  return name
}

/** Stops and removes the unit of a home, if it has one. */
export function removeUnit(home: Home): void {
  const { name, path } = unitOf(home)
  if (!existsSync(path)) return
  systemctl('disable', '--now', name)
  deleteOwn(path)
  systemctl('daemon-reload')
}
