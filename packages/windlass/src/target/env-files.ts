import { readFileSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { systemCode } from '@windlass/errors/describe-error'
import { ambiguousValueWarning, type EnvFile, parseEnvFile } from '@windlass/interfaces/env-file'
import { type CommandContext, usageError } from '../command.ts'
import { findStackFile } from './home.ts'

export type EnvFileContext = Pick<CommandContext, 'home' | 'directory' | 'environment' | 'stackFile' | 'envFiles'>

const emptyFile: EnvFile = { values: {}, ambiguous: [], cutShort: [], lines: {} }

/** A pipe, as in `--env-file <(sops -d secrets.env)`, can be read only once. */
const pipes = new Map<string, Buffer>()

/** Reads the files of `--env-file`, of which a later one wins. Returns `undefined` without that flag. Throws `WINDLASS_USAGE`. */
export function explicitVariables({ directory, envFiles }: EnvFileContext): EnvFile | undefined {
  const files = envFiles?.map((file) => {
    const path = resolve(directory, file)
    try {
      const bytes = pipes.get(path) ?? readFileSync(path)
      if (!statSync(path).isFile()) pipes.set(path, bytes)
      return parseEnvFile(bytes)
    } catch (error) {
      throw usageError(
        `--env-file ${file} cannot be read (${systemCode(error)}).`,
        'Name a file with lines of NAME=VALUE.',
      )
    }
  })
  return files?.reduce(
    (earlier, { values, ambiguous, cutShort, lines }) => ({
      values: { ...earlier.values, ...values },
      ambiguous: [...earlier.ambiguous.filter((name) => !(name in values)), ...ambiguous],
      cutShort: [...earlier.cutShort.filter((name) => !(name in values)), ...cutShort],
      lines: { ...earlier.lines, ...lines },
    }),
    emptyFile,
  )
}

/** Warns of the values in the files of `--env-file` that a shell would read differently. */
export function envFileWarnings(context: EnvFileContext): readonly string[] {
  return (explicitVariables(context)?.ambiguous ?? [])
    .filter((name) => !context.environment[name])
    .map(ambiguousValueWarning)
}

export function envFilePath({ home, directory, stackFile }: EnvFileContext): string {
  return join(dirname(resolve(directory, stackFile ?? findStackFile(directory) ?? home)), '.env')
}

/** Reads the `.env` beside the stack file. */
export function foundVariables(context: EnvFileContext): EnvFile {
  const path = envFilePath(context)
  try {
    // A virtual environment may have this name too.
    return statSync(path).isFile() ? parseEnvFile(readFileSync(path)) : emptyFile
  } catch {
    // The variables that it should have supplied are reported as missing.
    return emptyFile
  }
}

/** Returns the variables in which declared secrets are looked up. The shell wins. Never pass them to a program. */
export function secretVariables(context: EnvFileContext, target: 'local' | 'cluster'): NodeJS.ProcessEnv {
  const ofShell = Object.entries(context.environment).filter(([, value]) => value)
  return { ...secretFile(context, target).values, ...Object.fromEntries(ofShell) }
}

/** A value of an env file that is not what its author wrote. */
export interface DamagedValue {
  readonly variable: string
  readonly value: string
  readonly line: number | undefined
  /** A `#` has cut it short, or its bytes are not valid text. */
  readonly damage: 'cut' | 'encoding'
}

/** Returns the damaged values in the files that supply secrets. */
export function damagedValues(context: EnvFileContext, target: 'local' | 'cluster'): readonly DamagedValue[] {
  const { values, cutShort, lines } = secretFile(context, target)
  return Object.entries(values).flatMap(([variable, value = '']) => {
    const damage = value.includes('\ufffd') ? 'encoding' : cutShort.includes(variable) ? 'cut' : undefined
    if (damage === undefined || context.environment[variable]) return []
    return { variable, value, line: lines[variable], damage }
  })
}

function secretFile(context: EnvFileContext, target: 'local' | 'cluster'): EnvFile {
  return explicitVariables(context) ?? (target === 'local' ? foundVariables(context) : emptyFile)
}
