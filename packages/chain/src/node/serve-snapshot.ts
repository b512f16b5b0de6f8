import { nodeSnapshotPath } from '@windlass/interfaces/node-status'
import type { HttpServer } from '@windlass/service/http-server'

/** Maximum number of snapshots sent at a time. While one is sent, the node does not prune states. */
const maxReaders = 4
/** A client that reads nothing for this long is disconnected. */
const idleTimeoutMs = 60_000

/** Serves a snapshot of the chain at {@link nodeSnapshotPath}. */
export function addSnapshotRoute(
  server: HttpServer,
  /** Starts a snapshot; returns `undefined` until the ledger is open. */
  snapshot: () => AsyncGenerator<Uint8Array> | undefined,
  pauseMs = idleTimeoutMs,
): void {
  let readers = 0
  server.app.get(nodeSnapshotPath, async (_request, reply) => {
    const stream = readers < maxReaders ? snapshot() : undefined
    if (stream === undefined) return reply.code(503).header('retry-after', '60').send()
    readers++
    reply.raw.once('close', () => {
      readers--
    })
    reply.raw.setTimeout(pauseMs, () => reply.raw.destroy())
    return reply.type('application/octet-stream').send(ReadableStream.from(stream))
  })
}
