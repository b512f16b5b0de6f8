import { setTimeout as delay } from 'node:timers/promises'
import { type Handover, handoverPaths, handoverWaitMs } from '@windlass/interfaces/block-removal'
import { nodeDetailsHeader } from '@windlass/interfaces/node-status'
import { isLoopback } from '@windlass/service/allowed-callers'
import type { HttpServer } from '@windlass/service/http-server'
import type { Ledger } from '../ledger/ledger.ts'
import type { Network } from '../network/network.ts'
import type { Mining } from './mining.ts'
import type { RemovedData } from './removed-data.ts'

export interface HandoverParts {
  readonly ledger: Ledger
  readonly network: Network
  readonly mining: Mining
  readonly awaited: RemovedData['awaited']
}

/** A node that is not stopped within this time produces blocks again, so that a killed command halts no chain. */
const pauseMs = 30_000
const pollMs = 200

/** Serves the routes with which a resync makes sure that it loses no block. `parts` returns `undefined` until the node has started. */
export function addHandoverRoutes({ app }: HttpServer, parts: () => HandoverParts | undefined): void {
  const route = (path: string, answer: (node: HandoverParts) => Promise<Handover>) =>
    app.post(path, async ({ headers, socket }, reply) => {
      // No web page can send this header, and only those who may operate the node reach its loopback address.
      if (!(nodeDetailsHeader in headers) || !isLoopback(socket.remoteAddress ?? '')) return reply.code(403).send()
      const node = parts()
      return node === undefined ? reply.code(503).send() : answer(node)
    })
  route(handoverPaths.check, awaitPeerWithHead)
  route(handoverPaths.pause, async (node) => {
    await node.mining.pause(handoverWaitMs + pauseMs)
    const handover = await awaitPeerWithHead(node)
    if (handover.heldHeight < handover.height) node.mining.resume()
    return handover
  })
  route(handoverPaths.giveUp, async (node) => {
    await node.awaited.giveUp()
    return awaitPeerWithHead(node)
  })
}

/** Waits briefly until a peer has the present head, or a later one. */
async function awaitPeerWithHead({ ledger, network, awaited }: HandoverParts): Promise<Handover> {
  const expired = AbortSignal.timeout(handoverWaitMs)
  const first = ledger.head.header.number
  const wait = () => ({ awaitedHeight: awaited.height, hasVanished: awaited.hasVanished || undefined })
  let held = 0n
  while (!expired.aborted) {
    const found = await network.highestHeldHeight(expired)
    if (found >= first) return { height: Number(found), heldHeight: Number(found), ...wait() }
    if (found > held) held = found
    await delay(pollMs)
  }
  return { height: Number(ledger.head.header.number), heldHeight: Number(held), ...wait() }
}
