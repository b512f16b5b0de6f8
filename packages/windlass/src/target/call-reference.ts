import { readFile } from 'node:fs/promises'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { ReferenceAddress } from '@windlass/interfaces/gate-spec'
import type { Target } from '@windlass/target/target'

/** Calls reference nodes and external nodes from this host. Their addresses may contain keys, so errors have no cause, and quote none. */
export function referenceCaller(environment: NodeJS.ProcessEnv): NonNullable<Target['callReference']> {
  let client: typeof import('@windlass/service/http-request') | undefined
  return async (address, { method, path, headers, body = null }, signal) => {
    const { url, headers: login } = withoutLogin(await urlOf(address, environment))
    const all = { ...headers, ...login }
    if (path !== '/') {
      const asked = new URL(path, 'http://path.invalid')
      url.pathname = url.pathname.replace(/\/$/, '') + asked.pathname
      for (const [key, value] of asked.searchParams) url.searchParams.append(key, value)
    }
    client ??= await import('@windlass/service/http-request')
    return client.httpRequest(url, { method, headers: all, body, signal }).catch((error: Error) => {
      throw new CodedError(
        'WINDLASS_REFERENCE_SILENT',
        `no connection (${systemCode(error.cause ?? error) ?? 'unknown reason'})`,
        { hint: 'Check its address.' },
      )
    })
  }
}

/** Reads an address. Throws `WINDLASS_LOGIN_MISSING` if its variable or file holds none. */
export async function urlOf(address: ReferenceAddress, environment: NodeJS.ProcessEnv): Promise<URL> {
  if (typeof address === 'string') return new URL(address)
  const [written, source] =
    address.from === 'env'
      ? [environment[address.variable], `the variable ${address.variable}`]
      : [await readFile(address.path, 'utf8').catch(mayFail()), `the file ${address.path}`]
  const url = URL.parse(written?.trim() ?? '')
  if (url !== null && /^https?:$/.test(url.protocol)) return url
  throw new CodedError('WINDLASS_LOGIN_MISSING', `${source} holds no URL`, {
    hint: 'Put the address of the node there, with http:// or https://. Percent-encode special characters in a password.',
  })
}

/** Moves the user and the password of an address to a header: fetch refuses addresses that have them. */
export function withoutLogin(address: URL): { readonly url: URL; readonly headers: Record<string, string> } {
  const { username, password } = address
  const url = Object.assign(new URL(address), { username: '', password: '' })
  const login = username + password && btoa(unescape(`${username}:${password}`))
  return { url, headers: login ? { authorization: `Basic ${login}` } : {} }
}
