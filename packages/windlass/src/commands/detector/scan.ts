import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { type ScanInput, sampleNames } from '@windlass/detect/scan'
import type { Monitor } from '@windlass/detect/schemas/monitor-config'
import { CodedError } from '@windlass/errors/coded-error'
import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../../command.ts'
import {
  type Alert,
  follow as followAlerts,
  type Note,
  type Progress,
  scan as scanAlerts,
} from '../../library/detect.ts'
import { type FileFlags, fileOptionsOf } from '../../load/column-flags.ts'
import type { DetectorFlags } from '../../operate/call-detector.ts'
import { nodeOfDetector, scannedDetector, withRunningOutputs } from '../../operate/scanned-detector.ts'
import { ScanReporter, scanVerdict } from '../../reporters/scan-reporter.ts'

interface ScanFlags extends DetectorFlags, FileFlags {
  readonly what: readonly string[]
  readonly node?: string
  readonly last?: number
  readonly follow: boolean
  readonly monitorsOnly?: boolean
  readonly monitor?: readonly string[]
  readonly address?: readonly string[]
  readonly minSeverity?: Alert['severity']
}

const inputHint =
  'Name hashes of transactions, one range such as 100..200, or one file; or pass --last or --follow. Try `windlass scan nomad-sample`.'

/** Prints the alerts that the detector raises on transactions, blocks or a file. */
export async function scan(flags: ScanFlags, context: CommandContext): Promise<CommandResult> {
  const input = withFileFlags(inputOf(flags, context.directory), flags)
  const written = await scannedDetector(flags, context)
  // On another chain, the contracts have other addresses.
  const isOwnChain = input.kind !== 'file' && flags.node === undefined
  const scanned = written && isOwnChain ? await withRunningOutputs(written, context) : written
  const given = flags.node === undefined ? undefined : { urls: [flags.node], chainId: undefined }
  const node = input.kind === 'file' ? undefined : (given ?? (await nodeOfDetector(scanned, context)))
  using reporter = new ScanReporter(context)
  const notes: string[] = []
  let isComplete = true
  const onNote = ({ text, isIncomplete }: Note) => {
    isComplete &&= !isIncomplete
    if (flags.follow) reporter.note(text)
    else notes.push(text)
  }
  const described = [...(scanned?.detector.config.monitors ?? []), ...(flags.address ?? []).map(monitorAt)]
  const chosen = chosenMonitors(described, flags)
  const monitors = chosen.flatMap((monitor) => withoutOutputs(monitor, onNote))
  const monitorsOnly = Boolean(flags.monitorsOnly || flags.monitor)
  if (monitorsOnly && chosen.length > 0 && monitors.length === 0)
    throw new CodedError('DETECT_SCAN_INPUT', 'The chosen monitors get their addresses from a job.', {
      hint: 'Scan without --node while the stack runs on this machine, or write the addresses into a copy of the stack file.',
    })
  let progress: Progress = { blocks: 0, transactions: 0 }
  const onProgress = (next: Progress) => {
    progress = next
    reporter.progress(next)
  }
  const settings = scanned?.detector.config
  const signal = context.interruption.drain
  const options = {
    node: node?.urls,
    chainId: node?.chainId,
    monitors,
    monitorsOnly,
    settings,
    onNote,
    onProgress,
    signal,
  }
  const raised = input.kind === 'follow' ? followAlerts({ ...options, from: input.from }) : scanAlerts(input, options)
  const isDocument = context.format === 'json' && !flags.follow
  const { abandoned } = context.terminal.stdout
  const alerts: Alert[] = []
  let found = 0
  try {
    for await (const alert of raised) {
      if (abandoned.aborted) break
      if (!isAtLeast(alert.severity, flags.minSeverity)) continue
      found++
      if (isDocument) alerts.push(alert)
      else reporter.alert(alert)
    }
  } catch (error) {
    if (!signal.aborted) throw error
    throw new CodedError('WINDLASS_INTERRUPTED', 'The scan was interrupted, so its result is incomplete.', {
      hint: 'A scan stores nothing. Run it again to start from the beginning.',
    })
  }
  const extent = { blocks: progress.blocks, transactions: progress.transactions, isComplete }
  const withoutAlerts = isComplete ? exitCode.done : exitCode.failed
  return {
    exitCode: found > 0 ? exitCode.found : withoutAlerts,
    data: isDocument ? { alerts, ...extent, monitors: monitors.map(({ name }) => name), notes } : undefined,
    lines: [
      ...notes.map((note) => `note: ${note}`),
      scanVerdict({ ...extent, alerts: found, monitors: monitors.length, monitorsOnly }),
    ],
  }
}

function chosenMonitors(monitors: readonly Monitor[], { monitor: names }: ScanFlags): readonly Monitor[] {
  const known = monitors.map(({ name }) => name)
  const unknown = names?.find((name) => !known.includes(name))
  if (unknown === undefined) return monitors.filter(({ name }) => names?.includes(name) !== false)
  const hint = known.length > 0 ? `Use one of: ${known.join(', ')}.` : 'Pass a stack file with monitors with --file.'
  throw usageError(`There is no monitor ${unknown}.`, hint)
}

/** Leaves out a monitor that refers to the output of a job. */
function withoutOutputs(monitor: Monitor, onNote: (note: Note) => void): Monitor[] {
  const output = [monitor.address, monitor.balance?.token ?? []].flat().find((address) => !address.startsWith('0x'))
  if (output === undefined) return [monitor]
  onNote({ text: `monitor ${monitor.name} is left out, because only a release knows ${output}`, isIncomplete: true })
  return []
}

function monitorAt(address: string): Monitor {
  if (/^0x[0-9a-fA-F]{40}$/.test(address)) return { name: 'contract', address }
  throw usageError(`--address ${address} is not an address.`, 'Write 0x and 40 hex digits.')
}

function withFileFlags(input: ScanInput, flags: ScanFlags): ScanInput {
  const options = fileOptionsOf(flags)
  if (input.kind === 'file') return { ...input, ...options }
  if (Object.values(options).every((value) => value === undefined)) return input
  throw usageError(
    '--column, --chain, --unit, --date-order and --decimal-mark describe a file.',
    'Leave them out: a node reports its chain and exact amounts.',
  )
}

function inputOf({ what, last, follow, node }: ScanFlags, directory: string): ScanInput {
  if (what.length === 0) {
    if (last === undefined && !follow) throw usageError('There is nothing to scan.', inputHint)
    return { kind: follow ? 'follow' : 'range', from: -(last ?? 1) }
  }
  const inputs = what.map((word) => inputIn(word, directory))
  const [first, second] = inputs
  const areHashes = inputs.every(({ kind }) => kind === 'transactions')
  if (first === undefined || last !== undefined || (second !== undefined && !areHashes))
    throw usageError('A scan reads one thing at a time.', inputHint)
  const input: ScanInput = areHashes ? { kind: 'transactions', hashes: what } : first
  if (input.kind === 'file' && node !== undefined)
    throw usageError('A file is scanned without a node.', 'Leave out --node, or name blocks or transactions.')
  if (!follow) return input
  if (input.kind === 'range' && input.to === undefined) return { kind: 'follow', from: input.from }
  throw usageError(
    '--follow needs a range without an end.',
    'Pass it alone, with --last, or with a range such as 100..latest.',
  )
}

function inputIn(word: string, directory: string): ScanInput {
  if (/^0x[0-9a-f]{64}$/i.test(word)) return { kind: 'transactions', hashes: [word] }
  if (word === 'latest') return { kind: 'range', from: -1 }
  const [, from, to = from] = /^(\d{1,15})(?:(?:\.\.|-)(\d{1,15}|latest|))?$/.exec(word) ?? []
  if (from !== undefined)
    return { kind: 'range', from: Number(from), to: to && to !== 'latest' ? Number(to) : undefined }
  if (sampleNames.includes(word)) return { kind: 'file', path: word }
  // The address of a node may contain a key, so it is not repeated.
  if (word.includes('://'))
    throw usageError(
      'A scan takes no URL as its argument.',
      'Pass a node with --node. From a link to an explorer, take the hash.',
    )
  if (/^0x[0-9a-f]{40}$/i.test(word))
    throw usageError(
      `${word} is an address, not a transaction.`,
      'Pass it with --address, and add --last 1000 or a range.',
    )
  if (/\.ya?ml$/.test(word)) throw usageError(`${word} is no file of transactions.`, 'Pass a stack file with --file.')
  const path = resolve(directory, word)
  if (word !== '' && existsSync(path)) return { kind: 'file', path }
  throw usageError(`\`${word}\` is neither a hash of 64 hex digits, nor a range of blocks, nor a file.`, inputHint)
}
