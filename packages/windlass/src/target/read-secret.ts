import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Target } from '@windlass/target/target'
import { usageError } from '../command.ts'

/** Reads the secrets with which commands log in to nodes, from this host. Throws `WINDLASS_LOGIN_MISSING`. */
export function secretReader(
  environment: NodeJS.ProcessEnv,
  setting = 'facts.auth',
): NonNullable<Target['readSecret']> {
  return async (source) => {
    if (source.from === 'literal') return source.value
    const [value, place] =
      source.from === 'env'
        ? [environment[source.variable], `The variable ${source.variable}`]
        : [await readFile(source.path, 'utf8').catch(mayFail()), `The file ${source.path}`]
    const login = value?.trim()
    if (login && /[\r\n]/.test(login))
      throw new CodedError('WINDLASS_LOGIN_MISSING', `${place} has several lines, so it holds no login.`, {
        hint: 'Write one line with USER:PASSWORD or a token, without names such as rpcuser=.',
      })
    if (login) return login
    throw new CodedError('WINDLASS_LOGIN_MISSING', `${place}, which \`${setting}\` names, is missing or empty.`, {
      hint: 'Every command that logs in needs it: USER:PASSWORD, or a token.',
    })
  }
}

type LocalSource =
  | { readonly from: 'env'; readonly variable: string }
  | { readonly from: 'file'; readonly path: string }

/** Parses `env:VARIABLE` or `file:PATH`; returns `undefined` for any other text. */
export function secretOf(text: string): LocalSource | undefined {
  const [, from, place = ''] = /^(env|file):(.+)$/.exec(text) ?? []
  if (from === undefined) return undefined
  return from === 'env' ? { from, variable: place } : { from: 'file', path: resolve(place) }
}

/** Parses the value of `--auth`. Throws `WINDLASS_USAGE`, without quoting what may be a password. */
export function loginSource(text: string): LocalSource {
  const source = secretOf(text)
  if (source !== undefined) return source
  throw usageError('--auth takes env:VARIABLE or file:PATH.', 'Put USER:PASSWORD or a token there.')
}
