import { readFile } from 'node:fs/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import type { Target } from '@windlass/target/target'

/** Calls reference nodes from this host. Their addresses may contain keys, so errors have no cause, and quote none. */
export function referenceCaller(environment: NodeJS.ProcessEnv): NonNullable<Target['callReference']> {
  return async (address, { method, path, headers, body = null }, signal) => {
    const [written, source] =
      typeof address === 'string'
        ? [address, '`reference`']
        : address.from === 'env'
          ? [environment[address.variable], `the variable ${address.variable}`]
          : [await readFile(address.path, 'utf8').catch(() => undefined), `the file ${address.path}`]
    const failed = (message: string) =>
      new CodedError('WINDLASS_REFERENCE_SILENT', message, { hint: `Check the URL in ${source}.` })
    const url = URL.parse(written ?? '')
    if (url === null) throw failed(`${source} holds no URL`)
    // fetch refuses addresses with a password.
    const login = url.username + url.password && btoa(unescape(`${url.username}:${url.password}`))
    const all = login ? { ...headers, authorization: `Basic ${login}` } : { ...headers }
    Object.assign(url, { username: '', password: '' })
    if (path !== '/') {
      const asked = new URL(path, 'http://path.invalid')
      url.pathname = url.pathname.replace(/\/$/, '') + asked.pathname
      for (const [key, value] of asked.searchParams) url.searchParams.append(key, value)
    }
    const reply = await fetch(url, { method, headers: all, body, signal }).catch((error: Error) => {
      throw failed(`no connection (${systemCode(error.cause) ?? 'unknown reason'})`)
    })
    return { status: reply.status, body: await reply.text() }
  }
}
