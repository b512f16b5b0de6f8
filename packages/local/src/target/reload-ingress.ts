import { once } from 'node:events'
import { mkdtempDisposableSync, symlinkSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { ingressAdminSocket, reloadsConfig } from '@windlass/target/process-set'
import { withAdditions } from '../state/caddy/written-config.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { wantApplied, wantReplaced } from '../state/want.ts'

// An `import` would also evaluate all of `fetch`.
const { request } = process.getBuiltinModule('node:http')

/**
 * Gives a running Caddy its new configuration without a restart. Its replica keeps the old digest meanwhile, so the next command
 * repeats what a killed one has begun. Throws `LOCAL_ENTRY_REFUSED` if Caddy rejects the configuration, and keeps the former one.
 */
export async function reloadIngress(change: Parameters<typeof wantApplied>[0], signal: AbortSignal): Promise<void> {
  const { home, resource, set } = change
  const [next] = change.applied
  const running = reloadsConfig(set) ? readDesiredSet(home, resource.id)?.replicas[0] : undefined
  if (next === undefined || !running?.revision.startsWith(next.revision)) return
  wantApplied({ ...change, applied: [{ ...next, digest: running.digest }] })
  const response = await load(next.launch.dataDirectory, withAdditions(set.config), signal).catch(mayFail({ signal }))
  // A Caddy that is starting or hangs may have read the former file.
  if (!response) wantReplaced(home, resource.id, next.ordinal, { restart: true })
  else if (response.status !== 200)
    throw new CodedError(
      'LOCAL_ENTRY_REFUSED',
      `Caddy rejects the settings of ${resource.component}: ${response.body}`,
      {
        hint: 'Correct the ingress. Caddy goes on serving with its former settings.',
      },
    )
}

const loadMs = 30_000

async function load(dataDirectory: string, config: unknown, signal: AbortSignal) {
  // The path of a socket has about 100 characters at most.
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
  const socketPath = join(directory.path, ingressAdminSocket)
  symlinkSync(join(dataDirectory, ingressAdminSocket), socketPath)
  const sent = request({
    socketPath,
    method: 'POST',
    path: '/load',
    headers: { host: 'localhost', 'content-type': 'application/json' },
    agent: false,
    signal: AbortSignal.any([signal, AbortSignal.timeout(loadMs)]),
  })
  const [response] = (await once(sent.end(JSON.stringify(config)), 'response')) as [IncomingMessage]
  return { status: response.statusCode, body: (await response.toArray()).join('').trim() }
}
