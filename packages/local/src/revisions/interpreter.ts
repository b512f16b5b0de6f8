import { readFileSync } from 'node:fs'
import { basename, delimiter, dirname, resolve } from 'node:path'
import type { ProcessSet } from '@windlass/target/process-set'
import { unrecordedInterpreter } from '../conversions/interpreters.ts'
import { fileAt, ifReadable } from '../files/file-facts.ts'
import { findOnPath } from '../files/find-on-path.ts'
import type { DesiredSet } from '../state/desired-set.ts'

const interpreterVariable = 'WINDLASS_INTERPRETER'
const interpreterNames = /^(node|bun|deno|python[\d.]*|pypy3?|ruby|php|perl|java)$/
const runByNode = /^(npm|npx|pnpm|yarn|tsx|ts-node)$/
/** For each run of a script, Yarn puts a wrapper of `node` into a new temporary directory. */
const yarnWrappers = /\/(yarn--[\d.-]+|xfs-[0-9a-f]{8})$/
const largestScriptBytes = 2 ** 20

/** The interpreter that a program takes from the PATH. */
interface Interpreter {
  /** The file that a deploy gives it. */
  readonly file: string
  /** The PATH that leads to this file. */
  readonly path: string
  /** There is a warning if the interpreter that ran is gone. */
  readonly warning?: string | undefined
  /** The interpreter on the PATH of the command, if the program keeps another one. */
  readonly ignored?: string | undefined
}

/**
 * Keeps the interpreter of a deployed program for as long as it exists, so that a deploy from another shell does not change it.
 * Returns `undefined` for a program that takes none from the PATH of the command.
 */
export function interpreterOf(set: ProcessSet, running: DesiredSet | undefined, path = ''): Interpreter | undefined {
  const name = set.container || 'PATH' in set.environment ? undefined : interpreterName(set)
  if (name === undefined) return undefined
  const lasting = path.split(delimiter).filter((directory) => !yarnWrappers.test(directory))
  const present = findOnPath(name, lasting.join(delimiter)) ?? findOnPath(name, path)
  const inherited = running?.applied[0]?.launch.entry === set.program ? running.inherited : {}
  const { PATH: recordedPath = path, [interpreterVariable]: recorded = unrecordedInterpreter(name, inherited, path) } =
    inherited
  const fromPath = present === undefined ? undefined : { file: present, path }
  if (recorded === undefined || recorded === present || basename(recorded) !== name) return fromPath
  if (fileAt(recorded) === undefined)
    return fromPath && { ...fromPath, warning: `The ${name} of ${running?.component} is gone, so it gets ${present}.` }
  const first = findOnPath(name, recordedPath) === recorded ? recordedPath : dirname(recorded)
  return {
    file: recorded,
    path: [...new Set(`${first}${delimiter}${path}`.split(delimiter))].filter(Boolean).join(delimiter),
    ignored: present,
  }
}

/** The variables that a program inherits, with its interpreter on record and on the PATH. */
export function withInterpreter(
  inherited: DesiredSet['inherited'],
  set: ProcessSet,
  running: DesiredSet | undefined,
): DesiredSet['inherited'] {
  const found = interpreterOf(set, running, inherited['PATH'])
  return found ? { ...inherited, PATH: found.path, [interpreterVariable]: found.file } : inherited
}

/** Looks at the command, and at the first line of a script. */
function interpreterName({ program, arguments: words, directory = '/' }: ProcessSet): string | undefined {
  const script = resolve(directory, program)
  const isScript = program.includes('/') && (fileAt(script)?.size ?? 0) <= largestScriptBytes
  const text = isScript ? ifReadable(() => readFileSync(script, 'utf8')) : undefined
  const [, shebang = ''] = /^#!\S*env (.*)/.exec(text ?? '') ?? []
  const command = /^((ba|da|z)?sh|env)$/.test(basename(program)) ? words.slice(0, 2) : [program, shebang]
  return command
    .filter((word) => !word.includes('\n'))
    .flatMap((word) => word.split(/[\s;&|]+/))
    .map((word) => (runByNode.test(word) ? 'node' : word))
    .find((word) => interpreterNames.test(word))
}
