import { createHash, timingSafeEqual } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import type { apiRoleSchema } from '@windlass/interfaces/service-settings'
import type { FastifyInstance, FastifyRequest } from 'fastify'

export type ApiRole = (typeof apiRoleSchema.options)[number]

/** The roles whose permissions each role has. */
const includedRoles: Readonly<Record<ApiRole, readonly ApiRole[]>> = {
  announcer: ['announcer'],
  reader: ['reader'],
  labeller: ['reader', 'labeller'],
  admin: ['announcer', 'reader', 'labeller', 'admin'],
}

export interface ApiKey {
  readonly name: string
  readonly role: ApiRole
  readonly key: string
}

/**
 * Requires an API key with a sufficient role for the routes that are added after this call. Probes and scrapes, which
 * are `unlimited`, need none. A client sends its key as `Authorization: Bearer KEY` or `X-API-Key: KEY`.
 */
export function requireApiKeys(app: FastifyInstance, { keys }: { readonly keys: readonly ApiKey[] }): void {
  const roleOf = roleFinder(keys)
  app.addHook('onRequest', async (request, reply) => {
    const { unlimited, role: needed = 'admin', otherRole } = request.routeOptions.config
    if (unlimited === true) return
    const found = roleOf(request)
    if (found === undefined) {
      reply.code(401).header('www-authenticate', 'Bearer')
      throw new CodedError('SERVICE_KEY_REQUIRED', 'The request has no valid API key', {
        hint: 'Send the header `Authorization: Bearer KEY` with one of the configured keys.',
      })
    }
    if (includedRoles[found].some((role) => role === needed || role === otherRole)) return
    reply.code(403)
    throw new CodedError(
      'SERVICE_ROLE_INSUFFICIENT',
      `This request needs the role ${needed}, but the key has ${found}`,
      {
        hint: `Use a key with the role ${needed}.`,
      },
    )
  })
}

/** Returns a test of whether a request may read, for the routes that answer everyone but show details only to readers. */
export function readerCheck(keys: readonly ApiKey[]): (request: FastifyRequest) => boolean {
  const roleOf = roleFinder(keys)
  return (request) => {
    const role = roleOf(request)
    return keys.length === 0 || (role !== undefined && includedRoles[role].includes('reader'))
  }
}

function roleFinder(keys: readonly ApiKey[]): (request: FastifyRequest) => ApiRole | undefined {
  const known = keys.map(({ key, role }) => ({ digest: digestOf(key), role }))
  return (request) => {
    const digest = digestOf(keyOf(request))
    return known.find((candidate) => timingSafeEqual(candidate.digest, digest))?.role
  }
}

function keyOf({ headers }: FastifyRequest): string {
  const key = headers['x-api-key']
  return typeof key === 'string' ? key : (/^Bearer +(.+)$/i.exec(headers.authorization ?? '')?.[1] ?? '')
}

/** Digests all have the same length, so that a comparison reveals nothing about the key. */
function digestOf(key: string): Buffer {
  return createHash('sha256').update(key).digest()
}
