import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { CodedError } from '@windlass/errors/coded-error'

/** Pages on this machine, and extensions such as wallets. */
export const localOrigins: readonly string[] = [
  ...['chrome-extension://*', 'moz-extension://*', 'safari-web-extension://*'],
  ...['localhost', '*.localhost', '127.0.0.1', '[::1]'].flatMap((host) =>
    ['http', 'https'].flatMap((scheme) => [`${scheme}://${host}`, `${scheme}://${host}:*`]),
  ),
]

export type AllowedCallers = ReturnType<typeof createAllowedCallers>

/** Names that no stranger can register: those without a dot, and two endings. */
const localName = /^[^.]+$|\.(localhost|internal)$/i
const readingMethods: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS'])

export function isLoopback(address: string): boolean {
  return /^(::ffff:)?127\.|^::1$|^localhost$/.test(address)
}

/**
 * Decides which web pages may call a server. Browsers leave this to the server.
 *
 * On loopback, the name that the request was sent to counts too. A page can let its own name point to this machine, and its
 * requests then look like those of a page of this server (DNS rebinding).
 */
export function createAllowedCallers(options: {
  /** The address that the server listens on. */
  readonly host: string
  /** Further names that a server on loopback may be called by. */
  readonly allowedHosts: readonly string[]
  /** Origins of pages. `*` stands for any text without a slash, and alone for all origins. */
  readonly allowedOrigins: readonly string[]
}) {
  const { host, allowedOrigins } = options
  const allowsAll = allowedOrigins.includes('*')
  const patterns = allowedOrigins.map((origin) => {
    const escaped = origin.replaceAll(/[\\^$.+?()[\]{}|]/g, String.raw`\$&`)
    return new RegExp(`^${escaped.replaceAll('*', '[^/]*')}$`)
  })
  const allowsOrigin = (origin: string) => allowsAll || patterns.some((pattern) => pattern.test(origin))
  const allowedHosts = new Set([...options.allowedHosts, ...allowedOrigins.map(hostNameOf)])
  const allowsHost = (name: string) => isIP(name) > 0 || localName.test(name) || allowedHosts.has(name)
  /** Most requests ask for the same name as the last. */
  let lastAllowed: string | undefined
  return {
    /** Whether a page of this origin may read answers. */
    allowsOrigin,
    /** Returns why a request must be refused, `undefined` if it may be answered. */
    refusal({ headers, method }: Pick<IncomingMessage, 'headers' | 'method'>): CodedError | undefined {
      const { origin, host: asked } = headers
      if (asked !== undefined && asked !== lastAllowed && isLoopback(host)) {
        const name = hostNameOf(`http://${asked}`)
        if (!allowsHost(name))
          return new CodedError('SERVICE_HOST_FORBIDDEN', `This server is not known as ${name}`, {
            hint: 'Call it as localhost, or add the name to allowedHosts.',
          })
        lastAllowed = asked
      }
      if (origin === undefined || readingMethods.has(method) || allowsOrigin(origin)) return undefined
      if (asked !== undefined && origin.replace(/^https?:\/\//, '') === asked) return undefined
      return new CodedError('SERVICE_ORIGIN_FORBIDDEN', `Pages from ${origin} may not call this server`, {
        hint: 'If they should, add the origin to allowedOrigins.',
      })
    },
  }
}

/** Returns the host of a URL without its port and the brackets of IPv6. */
function hostNameOf(url: string): string {
  return URL.canParse(url) ? new URL(url).hostname.replaceAll(/[[\]]/g, '') : url
}
