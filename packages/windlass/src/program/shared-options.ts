import { type Command, InvalidArgumentError } from 'commander'
import type { Execute } from '../command.ts'
import { requiredStackFile } from '../load/stack-file.ts'

/** Describes the argument of commands that need a stack file. */
const requiredStackFileText = 'stack file (default: windlass.yaml in this directory)'

/** Adds the stack file of a command that needs one, as an argument or an option. */
export function describing(command: Command): Command {
  return command
    .argument('[file]', requiredStackFileText)
    .option('-f, --file <file>', 'stack file, instead of the argument')
    .hook('preAction', refuseTwoFiles)
}

function refuseTwoFiles(_: Command, called: Command): void {
  if (called.args.length > 0 && called.opts()['file'] !== undefined)
    called.error('error: pass the stack file only once: as FILE or with --file')
}

export function deploying(command: Command): Command {
  return command
    .argument('[file]', 'stack file (default: windlass.yaml in this directory, else the one of the last release)')
    .option('-f, --file <file>', 'stack file, or compose file; that may be repeated')
    .on('option:file', (file: string) => command.setOptionValue('files', collect(file, command.opts()['files'])))
    .option('--env <name>', 'environment of the stack file')
    .option('--profile <name>', 'enable a profile of compose files; may be repeated', collect)
    .option('--env-file <file>', 'file with secrets or compose variables, instead of .env; may be repeated', collect)
    .hook('preAction', refuseTwoFiles)
}

/** Adds the options of commands about a running release, on any target. */
export function running(command: Command): Command {
  // `-f` of `logs` means `--follow`, as in other tools.
  const flags = command.name() === 'logs' ? '--file <file>' : '-f, --file <file>'
  return command
    .option(flags, 'stack file of the release (default: the release on this machine)')
    .option('--env <name>', 'environment of that stack file')
}

/** Adds the options that select components, images and the values of a chart. */
export function choosing(command: Command): Command {
  command
    .option(
      '--image <reference>',
      'use this image for every component with the same repository; may be repeated',
      collect,
    )
    .option('--update-images', 'replace the images of Windlass that the release keeps by those of this version', false)
    .option('--component <name>', 'change only this component; may be repeated', collect)
  return settingValues(command)
    .option('--reuse-values', 'keep the values that an earlier --set has recorded, and merge --set into them', false)
    .option('--reset-values', 'drop the values that an earlier --set has recorded', false)
}

/** Adds the options that set values of a chart. */
export function settingValues(command: Command): Command {
  return command
    .option('--set <key=value>', 'set a value of the chart, as in Helm; may be repeated', collect)
    .option('--set-string <key=value>', 'set a value of the chart as a string; may be repeated', collect)
}

/** Adds the options of commands whose outcome is verified, failed or not verified. */
export function verifying(command: Command): Command {
  const secondsOrZero = (text: string) => (/^0s?$/.test(text) ? 0 : seconds(text))
  return strict(command).option(
    '--observe <seconds>',
    'how long new replicas must stay up (default: timeouts.observeSeconds, or 20)',
    secondsOrZero,
  )
}

/** Adds `--strict` alone, for a command that starts no replica. */
export function strict(command: Command): Command {
  return command.option('--strict', 'exit with 1 if anything is not verified', false)
}

/** Collects the values of an option that may be repeated. */
export function collect(value: string, others: readonly string[] = []): readonly string[] {
  return [...others, value]
}

export function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError('It is not a whole number.')
  return Number(text)
}

export function positiveCount(text: string): number {
  const count = wholeNumber(text)
  if (count === 0) throw new InvalidArgumentError('It is not a whole number above 0.')
  return count
}

export function trueOrFalse(text: string): boolean {
  if (text !== 'true' && text !== 'false') throw new InvalidArgumentError('It is neither true nor false.')
  return text === 'true'
}

export function positiveNumber(text: string): number {
  const number = Number(text)
  if (!Number.isFinite(number) || number <= 0) throw new InvalidArgumentError('It is not a number above 0.')
  return number
}

const unitMs: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }

/** `30s`, `10m`, `1h30m` or `30d` in milliseconds. */
export function milliseconds(text: string): number {
  if (!/^(\d+[smhd])+$/.test(text)) throw new InvalidArgumentError('It is not a duration such as 30s, 10m, 1h or 30d.')
  const parts = [...text.matchAll(/(\d+)([smhd])/g)]
  return parts.reduce((sum, [, count, unit = '']) => sum + Number(count) * (unitMs[unit] ?? 0), 0)
}

/** A number of seconds, or a duration with a unit. */
export function seconds(text: string): number {
  return positiveNumber(/^\d.*[a-z]$/.test(text) ? String(milliseconds(text) / 1_000) : text)
}

/**
 * The action of a command: loads its module, and calls it with the arguments and options by their names. Its exit code
 * becomes that of the program.
 */
export type Run = <Options>(load: () => Promise<Execute<Options>>) => (...called: unknown[]) => Promise<void>

/** Gives a command the stack file in the working directory if its arguments name none. */
export function ofStackFile<Options>(
  execute: Execute<Options & { readonly file: string }>,
): Execute<Options & { readonly file?: string }> {
  return (options, context) => execute({ ...options, file: requiredStackFile(options.file, context) }, context)
}
