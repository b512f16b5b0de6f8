import { delimiter, resolve } from 'node:path'
import { systemCode } from '@windlass/errors/describe-error'
import { fileAt, isDirectory, isExecutable } from '../files/file-facts.ts'
import { readRange } from '../logs/file-ranges.ts'

interface FailedStart {
  readonly file: string
  readonly directory: string
  /** The variable PATH of the program. */
  readonly path: string | undefined
  readonly cause: unknown
}

/** The system says only ENOENT or EACCES for very different causes. Returns an error that names the cause. */
export function explainStartFailure(start: FailedStart): unknown {
  const { cause } = start
  const reason = ['ENOENT', 'EACCES'].includes(systemCode(cause) ?? '') ? reasonOf(start) : undefined
  return reason === undefined ? cause : new Error(reason)
}

type Program = Omit<FailedStart, 'cause'>

/** Finds the file of a program, as a start would. */
export function fileOf({ file, directory, path = '' }: Program): string | undefined {
  const places = file.includes('/') ? [directory] : path.split(delimiter)
  return places.map((place) => resolve(directory, place, file)).find((candidate) => fileAt(candidate))
}

/** Says why the file of a program is missing or may not be executed; undefined if neither holds. */
export function whyUnusable(program: Program): string | undefined {
  const { file, directory } = program
  if (!isDirectory(directory)) return `its directory ${directory} does not exist`
  const found = fileOf(program)
  const stats = found === undefined ? undefined : fileAt(found)
  // Node.js runs scripts, which need no permission.
  if (stats !== undefined)
    return isExecutable(stats) || /\.[cm]?[jt]s$/.test(file)
      ? undefined
      : `${file} is not executable; run \`chmod +x ${file}\``
  if (/\s/.test(file))
    return `there is no program \`${file}\`; separate its arguments by commas: [${file.split(/\s+/).join(', ')}]`
  if (file.includes('/')) return `the file ${resolve(directory, file)} does not exist`
  const isHere = fileAt(resolve(directory, file)) !== undefined
  return `\`${file}\` is not on the PATH; ${isHere ? `write ./${file} for the file in its directory` : 'install it, or give its path'}`
}

const longestScriptBytes = 2 ** 16

/** The text of a program that is a script; undefined for any other. */
export function scriptOf(program: Program): string | undefined {
  const found = whyUnusable(program) === undefined ? fileOf(program) : undefined
  const text = found && readRange(found, 0, longestScriptBytes).toString()
  return text?.startsWith('#!') ? text : undefined
}

function reasonOf(program: Program): string | undefined {
  const { file } = program
  const [unusable, found] = [whyUnusable(program), fileOf(program)]
  if (unusable !== undefined || found === undefined) return unusable
  const [firstLine = ''] = readRange(found, 0, 256).toString().split('\n')
  if (!firstLine.startsWith('#!')) return undefined
  if (firstLine.endsWith('\r')) return `${file} has the line ends of Windows (CRLF); save it with LF`
  return `the interpreter in the first line of ${file} cannot be started: ${firstLine.slice(2).trim()}`
}
