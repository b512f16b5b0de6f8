import { stripVTControlCharacters } from 'node:util'
import { jsonIn } from './json-text.ts'

/** Fields that every log line of our processes has and that its readable form already shows. */
const shownFields = ['time', 'level', 'name', 'msg']

type Fields = Readonly<Record<string, unknown>>

/** Time of a JSON line as our processes and most others write it, in ms since 1970. */
export function logTimeMs(text: string): number | undefined {
  const time = fieldsOf(text)?.['time']
  const timeMs = typeof time === 'number' ? time : Date.parse(String(time))
  return Number.isFinite(timeMs) ? timeMs : undefined
}

/**
 * `12:03:04.512 info  peer connected  peer=12D3…`: makes a JSON line readable; any other line stays unchanged. The message
 * of an error follows that of the line, and its details for programs are left out.
 */
export function logText(text: string): string {
  const fields = fieldsOf(text)
  const timeMs = logTimeMs(text)
  if (fields === undefined || timeMs === undefined) return text
  return `${clockText(timeMs)} ${fieldsText(fields)}`.trimEnd()
}

/** A field `time` that is further from the recorded time means something else, such as the time of a block. */
const sameTimeMs = 60_000
const dayMs = 86_400_000

/** Shows a line after its recorded time in UTC. A time of another day has its date, and an estimated one begins with `~`. */
export function timedLogText(
  line: { readonly text: string; readonly timeMs?: number | undefined; readonly isTimeEstimated?: true | undefined },
  nowMs: number,
): string {
  const { text, timeMs, isTimeEstimated } = line
  if (timeMs === undefined) return logText(text)
  const isToday = Math.floor(timeMs / dayMs) === Math.floor(nowMs / dayMs)
  const time = isToday ? clockText(timeMs) : new Date(timeMs).toISOString()
  const fields = Math.abs((logTimeMs(text) ?? 0) - timeMs) < sameTimeMs ? fieldsOf(text) : undefined
  return `${isTimeEstimated ? '~' : ''}${time} ${fields ? fieldsText(fields) : text}`
}

function clockText(timeMs: number): string {
  return new Date(timeMs).toISOString().slice(11, -1)
}

function fieldsText(fields: Fields): string {
  const { level = '', msg = '', ...rest } = withErrorFields(fields)
  const others = Object.entries(rest).filter(([name]) => !shownFields.includes(name))
  const words = [
    level === '' ? '' : String(level).padEnd(5),
    String(msg),
    ...others.map(([name, value]) => `${name}=${valueText(value)}`),
  ]
  return stripVTControlCharacters(words.filter((word) => word !== '').join(' '))
}

/** Replaces a logged error by its fields. Some loggers repeat its message as that of the line. */
function withErrorFields({ err, ...fields }: Fields): Fields {
  if (typeof err !== 'object' || err === null || !('message' in err))
    return err === undefined ? fields : { ...fields, err }
  const { message, details: _, ...others } = err as Fields
  const { msg = message } = fields
  return { ...others, ...fields, msg: msg === message ? message : `${msg}: ${message}` }
}

function valueText(value: unknown): string {
  return typeof value === 'string' && /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value)
}

function fieldsOf(text: string): Fields | undefined {
  return text.startsWith('{') ? (jsonIn(text) as Fields | undefined) : undefined
}

/** How many of the last lines {@link crashLines} needs. */
export const readCrashLines = 200
const defaultShownLines = 10
const shownFrames = 2

/** The last lines of a program that has crashed. Long stack traces are cut, so that the error above them is among them. */
export function crashLines(lines: readonly string[], shownLines = defaultShownLines): readonly string[] {
  const all = withOwnPythonFrames(withoutNpmHelp(withoutErrorFields(lines.filter((line) => line.trim() !== ''))))
  const isFrame = (line = '') => /^\s+at \S/.test(line)
  const isDeepFrame = (index: number) =>
    index >= shownFrames && all.slice(index - shownFrames, index + 1).every(isFrame)
  const kept = all.filter((_, index) => !isDeepFrame(index))
  // Go and Rust print the reason first, and then any number of frames.
  const panic = kept.findLastIndex((line) => panicLine.test(line))
  if (panic >= 0 && panic < kept.length - shownLines) return kept.slice(panic, panic + shownLines / 2)
  const last = kept.slice(-shownLines)
  const error = last.some(isCause) ? undefined : kept.findLast(isCause)
  return error === undefined ? last : [error, '…', ...last.slice(2)]
}

/** Returns the line in which a program says why it ended: the last one that names an error, as causes follow their effects. */
export function decisiveLine(lines: readonly string[]): string | undefined {
  const named = /^(\S+ )*?(Caused by: )?[\w.$]*(Error|Exception)\b.*: \S|^(panic|fatal( error)?):/
  const errorWords =
    /\b(error|fatal|failed|cannot|could not|denied|refused|invalid|insufficient|missing|not (set|found))\b/i
  const messages = lines.filter(
    (line) => !/^(at |File "|throw |Node\.js v)|[{[]$/.test(line) && !closingLine.test(line),
  )
  const own = messages.filter((line) => !npmLine.test(line))
  return (
    messages.findLast((line) => named.test(line)) ??
    own.findLast((line) => codedError.test(line)) ??
    own.findLast((line) => errorWords.test(line)) ??
    // npm begins with its message, and then gives advice.
    messages.find((line) => npmLine.test(line))
  )
}

/** tsc, rustc, pnpm and Vite give their errors a code. */
const codedError = /\berror( TS\d+|\[E\d+\]): |\bERR_PNPM_[A-Z_]+\s|^\s*\[[A-Z]+_[A-Z_]+\] /
/** Compilers and package managers end with these lines, which only say that something before them has failed. */
const closingLine =
  /^error: (aborting due to|could not compile)|^For more info|^Error HHE\d+: Compilation failed|ELIFECYCLE|ERR_PNPM_RECURSIVE_RUN|^error Command failed|^npm (error|ERR!) (code|path|errno|syscall|command|workspace|location|Lifecycle) /
const npmLine = /^npm (error|ERR!)/

function isCause(line: string): boolean {
  return (isError(line) || codedError.test(line)) && !closingLine.test(line)
}

/** Node.js prints all fields of an error below its stack, 17 for one of `pg`. Only those that add to the message stay. */
function withoutErrorFields(lines: readonly string[]): readonly string[] {
  let end: string | undefined
  return lines.filter((line) => {
    if (end === undefined) {
      const [, indent] = /^( *) {4}at .* \{$/.exec(line) ?? []
      if (indent !== undefined) end = `${indent}}`
      return true
    }
    if (line.startsWith(' ') && line !== end)
      return /Error\b.*: |^\s+(code|detail|hint|reason|\w*[mM]essage): ['"`]/.test(line)
    end = undefined
    return line.trim() !== '}'
  })
}

/** Leaves out the usage of a command, which npm prints below some errors, and the path of npm's own log. */
function withoutNpmHelp(lines: readonly string[]): readonly string[] {
  let isUsage = false
  return lines.filter((line) => {
    isUsage = npmLine.test(line) && (isUsage || line.endsWith(' Usage:'))
    return !isUsage && !/^npm (error|ERR!)\s*($|A complete log)/.test(line)
  })
}

/** Leaves out the frames of Python's libraries, and the lines that only underline a call. */
function withOwnPythonFrames(lines: readonly string[]): readonly string[] {
  let file: string | undefined
  return lines.filter((line) => {
    if (!line.startsWith('    ')) file = /^ {2}File "(.*)", line \d+, in /.exec(line)?.[1]
    return file === undefined || !(file.includes('/lib/python') || /^[ ~^]+$/.test(line))
  })
}

/** How many of the last lines {@link panicAbove} needs. A node has thousands of goroutines. */
export const readDumpLines = 100_000

/** Whether the end of a log has stack frames of Go, but not the panic that precedes them. */
export function lacksPanic(lines: readonly string[]): boolean {
  return lines.some((line) => /^\s+\S+\.go:\d+/.test(line)) && !lines.some((line) => panicLine.test(line))
}

/** The first lines of the last panic in a log, to be put above the end of that log. */
export function panicAbove(lines: readonly string[]): readonly string[] {
  const panic = lines.findLastIndex((line) => panicLine.test(line))
  return panic < 0 ? [] : [...lines.slice(panic, panic + defaultShownLines), '…']
}

const panicLine = /^(panic: |fatal error: |thread '.*' .*panicked at )/
/** The levels of the usual loggers: in capitals, as a field, as the start of a message, or as the `E[` of CometBFT. */
const errorLevel = /\b(ERRO?R?|FATAL|FTL|CRIT|PANIC)\b|level"?[=:] ?"?(error|fatal)|(^|\s)([Ee]rror|[Ff]atal): |^E\[/
/** JavaScript, Python and Java print an exception with its class first. */
const exceptionLine = /(^|\s)[\w.]+(Error|Exception): /
/** A node logs these whenever a peer comes or goes. */
const peerNoise = /module=(p2p|pex)/
const reasonWords = /CONSENSUS FAILURE|UPGRADE \S+ NEEDED|wrong Block\.Header/
/** A consensus client logs this answer of go-ethereum. All its later errors only follow from it. */
const refusedSecret = /(Unauthorized|\b401\b).*signature is invalid/
const wrongSecret = '(The JWT secret is wrong: the execution client and the consensus client must read the same file.)'
const shownErrors = 3
const longestLine = 400

function isError(line: string): boolean {
  const text = stripVTControlCharacters(line)
  return panicLine.test(text) || exceptionLine.test(text) || (errorLevel.test(text) && !peerNoise.test(text))
}

/** The last errors in the log of a program that still runs. Lines that differ only in their numbers count once. */
export function errorLines(lines: readonly string[]): readonly string[] {
  const refusal = lines.findLast((line) => refusedSecret.test(line))
  if (refusal !== undefined) return [quotedLine(refusal), wrongSecret]
  const reasons = lines.filter((line) => reasonWords.test(line))
  const errors = (reasons.length > 0 ? reasons : lines.filter(isError)).map(quotedLine)
  return [...new Map(errors.map((line) => [line.replaceAll(/\d+/g, ''), line])).values()].slice(-shownErrors)
}

/** A line of a log as a report shows it. Some loggers put a whole stack trace into one line. */
export function quotedLine(line: string): string {
  const text = stripVTControlCharacters(logText(line)).replace(/ stack=.*/, '')
  return text.length > longestLine ? `${text.slice(0, longestLine)}…` : text
}

/** Returns a message without the log lines that follow it, and without the words that introduce them. */
export function firstLine(message: string): string {
  return (message.split('\n', 1)[0] ?? '').replace(/([.;,]? (its )?last lines)?:$/i, '')
}
