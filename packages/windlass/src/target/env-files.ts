import { readFileSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { parseEnv } from 'node:util'
import { systemCode } from '@windlass/errors/describe-error'
import { type CommandContext, usageError } from '../command.ts'
import { findStackFile } from './home.ts'

export type EnvFileContext = Pick<CommandContext, 'home' | 'directory' | 'environment' | 'stackFile' | 'envFiles'>

/** A pipe, as in `--env-file <(sops -d secrets.env)`, can be read only once. */
const pipes = new Map<string, Buffer>()

/** Reads the files of `--env-file`, of which a later one wins. Returns `undefined` without that flag. Throws `WINDLASS_USAGE`. */
export function explicitVariables({ directory, envFiles }: EnvFileContext): NodeJS.ProcessEnv | undefined {
  const entries = envFiles?.flatMap((file) => {
    const path = resolve(directory, file)
    try {
      const bytes = pipes.get(path) ?? readFileSync(path)
      if (!statSync(path).isFile()) pipes.set(path, bytes)
      return Object.entries(parseVariables(bytes))
    } catch (error) {
      throw usageError(
        `--env-file ${file} cannot be read (${systemCode(error)}).`,
        'Name a file with lines of NAME=VALUE.',
      )
    }
  })
  return entries && Object.fromEntries(entries)
}

/** Reads the `.env` beside the stack file. */
export function foundVariables({ home, directory, stackFile }: EnvFileContext): NodeJS.ProcessEnv {
  const path = join(dirname(resolve(directory, stackFile ?? findStackFile(directory) ?? home)), '.env')
  try {
    // A virtual environment may have this name too.
    return statSync(path).isFile() ? parseVariables(readFileSync(path)) : {}
  } catch {
    // The variables that it should have supplied are reported as missing.
    return {}
  }
}

/** Returns the variables in which declared secrets are looked up. The shell wins. Never pass them to a program. */
export function secretVariables(context: EnvFileContext, target: 'local' | 'cluster'): NodeJS.ProcessEnv {
  const ofFiles = explicitVariables(context) ?? (target === 'local' ? foundVariables(context) : {})
  return { ...ofFiles, ...Object.fromEntries(Object.entries(context.environment).filter(([, value]) => value)) }
}

/** Windows editors write byte order marks, and PowerShell writes UTF-16. */
function parseVariables(bytes: Buffer): NodeJS.ProcessEnv {
  const text = new TextDecoder(bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8').decode(bytes)
  return parseEnv(text.replaceAll(/\r\n?/g, '\n'))
}
