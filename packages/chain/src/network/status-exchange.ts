import { equalsBytes } from '@ethereumjs/util'
import { describeError } from '@windlass/errors/describe-error'
import type { OtherChain } from '@windlass/interfaces/node-status'
import { LRUCache } from 'lru-cache'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import type { NetworkParts } from './network-parts.ts'
import { reachableFrom, readLearnedAddress } from './peers/peer-addresses.ts'
import { maxPeersOfSubnet, publicSubnet } from './peers/subnet.ts'
import { decodeStatus, encodeStatus, maxStatusBytes, type Status, statusProtocol } from './status-message.ts'
import type { IncomingExchange, PeerConnection } from './transport.ts'
import { verifiedHead } from './verified-head.ts'

/** Reason why a peer was refused; a label of `blockchain_peers_refused_total`. */
export type PeerRefusalReason = 'other-genesis' | 'other-chain-id' | 'no-room' | 'subnet-full' | 'banned'

export interface StatusExchangeOptions extends Omit<NetworkParts, 'refusedBlocks' | 'tasks' | 'now'> {
  /** Called when a peer sent its status. */
  readonly onStatus: () => void
  readonly onPeerRefused: (reason: PeerRefusalReason, peerId: string) => void
}

export type StatusExchange = ReturnType<typeof createStatusExchange>

const statusTimeoutMs = 5_000
const maxTimeouts = 3

/** Exchanges status with peers and adds those of the same chain to the peer table. */
export function createStatusExchange(options: StatusExchangeOptions) {
  const { transport, ledger, peers, book, peerBans, maxPeers, logger } = options
  const chainId = BigInt(ledger.rules.chainId)
  const genesisHash = ledger.genesis.hash()
  const timeouts = new Map<string, number>()
  const otherChains = new LRUCache<string, Omit<OtherChain, 'address'>>({ max: 100 })

  const ownStatus = async (connection: PeerConnection): Promise<Status> => {
    const { head } = ledger
    const connected = new Set(peers.list().map(({ id }) => id))
    const addresses = [...transport.addresses, ...book.shareable(connected)]
    return {
      chainId,
      genesisHash,
      headHash: head.hash(),
      height: head.header.number,
      totalDifficulty: (await ledger.totalDifficulty(head.hash())) ?? 0n,
      addresses: addresses.filter((address) => reachableFrom(address, connection.address)),
    }
  }
  const subnetIsFull = ({ address, direction }: PeerConnection): boolean => {
    const subnet = direction === 'inbound' ? publicSubnet(address) : undefined
    if (subnet === undefined) return false
    return peers.list().filter((peer) => publicSubnet(peer.address) === subnet).length >= maxPeersOfSubnet(maxPeers)
  }
  const refusalOf = (status: Status, connection: PeerConnection): PeerRefusalReason | undefined => {
    if (peerBans.isBanned(connection)) return 'banned'
    if (!equalsBytes(status.genesisHash, genesisHash)) return 'other-genesis'
    if (status.chainId !== chainId) return 'other-chain-id'
    if (peers.get(connection.peerId) !== undefined) return undefined
    if (peers.size >= maxPeers) return 'no-room'
    return subnetIsFull(connection) ? 'subnet-full' : undefined
  }
  const readStatus = (message: Uint8Array, peerId: string): Status => {
    try {
      return decodeStatus(message)
    } catch (error) {
      peerBans.report(peerId, 'unreadable-message')
      throw error
    }
  }
  const accept = async (connection: PeerConnection, status: Status): Promise<PeerRefusalReason | undefined> => {
    const id = connection.peerId
    const { headHash: hash, height, totalDifficulty } = status
    const { head, shared } = await verifiedHead(ledger, { hash, height, totalDifficulty })
    const refusal = refusalOf(status, connection)
    const isOtherChain = refusal === 'other-genesis' || refusal === 'other-chain-id'
    otherChains.delete(id)
    if (refusal !== 'banned' && !isOtherChain)
      for (const text of status.addresses) {
        const learned = readLearnedAddress(text, { remote: connection.address })
        if (learned !== undefined) book.learn(learned.address, learned.peerId)
      }
    if (refusal !== undefined) {
      options.onPeerRefused(refusal, id)
      const level = isOtherChain ? 'warn' : 'debug'
      const theirs = { genesisHash: bytesToHex(status.genesisHash), chainId: Number(status.chainId) }
      if (isOtherChain) otherChains.set(id, theirs)
      logger[level]({ peer: id, address: connection.address, reason: refusal, theirs }, 'peer refused')
      return refusal
    }
    // The peer may have disconnected in the meantime.
    if (!connection.open) return undefined
    if (peers.get(id) === undefined) {
      const { address } = connection
      peers.join({ id, address, head })
      logger.info({ peer: id, address, direction: connection.direction, height: Number(height) }, 'peer joined')
    }
    peers.announced(id, head, { shared })
    timeouts.delete(id)
    options.onStatus()
    return undefined
  }
  const limits = { maxBytes: maxStatusBytes, timeoutMs: statusTimeoutMs, signal: options.signal }

  /** Exchanges status over a new connection. Returns the reason if the peer was refused; rejects if it did not answer. */
  const handshake = async (connection: PeerConnection): Promise<PeerRefusalReason | undefined> => {
    const message = encodeStatus(await ownStatus(connection))
    const refusal = await accept(
      connection,
      readStatus(await connection.ask(statusProtocol, message, limits), connection.peerId),
    )
    if (refusal !== undefined) await connection.close()
    return refusal
  }
  /** Requests the status of a connected peer. A peer that fails to answer several times in a row is disconnected. */
  const refresh = async (peerId: string): Promise<void> => {
    const connections = transport.connectionsTo(peerId)
    const [connection] = connections
    if (connection === undefined) return peers.leave(peerId)
    try {
      await handshake(connection)
    } catch (error) {
      if (options.signal.aborted) return
      const times = (timeouts.get(peerId) ?? 0) + 1
      timeouts.set(peerId, times)
      logger.debug({ err: error, peer: peerId, times }, 'no status from a peer')
      if (times < maxTimeouts) return
      timeouts.delete(peerId)
      logger.info({ peer: peerId, reason: describeError(error).message }, 'peer disconnected: it no longer answers')
      // Two nodes that dialed each other at the same time have two connections.
      for (const one of connections) one.abort(`no status from ${peerId}`)
    }
  }
  return {
    handshake,
    /** Returns the chain of a peer whose last status named another one. */
    otherChainOf: (peerId: string) => otherChains.get(peerId),
    /** Answers the handshake of a peer. */
    async answer(exchange: IncomingExchange): Promise<void> {
      const { connection } = exchange
      let status: Status | undefined
      const respond = async (message: Uint8Array): Promise<Uint8Array> => {
        status = readStatus(message, connection.peerId)
        return encodeStatus(await ownStatus(connection))
      }
      await exchange.answer(respond, limits)
      if (status === undefined) return
      // A refused peer can tell the reason from our status and disconnects. This end closes too, in case it does not.
      if ((await accept(connection, status)) !== undefined) await connection.close()
    },
    refresh,
    async refreshAll(): Promise<void> {
      await Promise.all(peers.list().map(({ id }) => refresh(id)))
    },
  }
}
