import { TopicValidatorResult } from '@libp2p/gossipsub'
import type { Connection, Stream } from '@libp2p/interface'
import { type LengthPrefixedStream, lpStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { type Libp2pHost, type ListenAddress, startListening } from './libp2p-host.ts'
import type { ExchangeLimits, PeerConnection, Transport } from './transport.ts'

const closeWithinMs = 5_000

const validatorResults = {
  accept: TopicValidatorResult.Accept,
  ignore: TopicValidatorResult.Ignore,
  reject: TopicValidatorResult.Reject,
} as const

/** Creates a transport on a libp2p host. `listen` makes the host listen at `address`. */
export function libp2pTransport(host: Libp2pHost, address: ListenAddress): Transport {
  const { pubsub } = host.services
  return {
    peerId: host.peerId.toString(),
    get addresses() {
      return host.getMultiaddrs().map(String)
    },
    connectionsTo: (peerId) =>
      host
        .getConnections()
        .filter(({ remotePeer, status }) => status === 'open' && remotePeer.toString() === peerId)
        .map(peerConnection),
    async connect(remote, limits) {
      try {
        return peerConnection(await host.dial(multiaddr(remote), { signal: deadline(limits) }))
      } catch (error) {
        // libp2p reports a connection to itself with this error.
        if (error instanceof Error && error.name === 'InvalidPeerIdError') return undefined
        throw error
      }
    },
    handle: (protocol, accept) =>
      host.handle(protocol, (stream, connection) =>
        accept({
          connection: peerConnection(connection),
          answer(respond, limits) {
            const signal = deadline(limits)
            return useStream(stream, { ...limits, signal }, async (frames) => {
              const message = await frames.read({ signal })
              await frames.write(await respond(message.subarray()), { signal })
            })
          },
        }),
      ),
    onConnection: (listener) =>
      host.addEventListener('connection:open', ({ detail }) => listener(peerConnection(detail))),
    onPeerGone: (listener) => host.addEventListener('peer:disconnect', ({ detail }) => listener(detail.toString())),
    listen: () => startListening(host, address),
    subscribe(topic, validate) {
      pubsub.topicValidators.set(
        topic,
        async (from, { data }) => validatorResults[await validate({ from: from.toString(), data })],
      )
      pubsub.subscribe(topic)
    },
    async publish(topic, data) {
      await pubsub.publish(topic, data)
    },
    stop: async () => host.stop(),
  }
}

function peerConnection(connection: Connection): PeerConnection {
  return {
    peerId: connection.remotePeer.toString(),
    address: connection.remoteAddr.toString(),
    direction: connection.direction,
    get open() {
      return connection.status === 'open'
    },
    async ask(protocol, message, limits) {
      const signal = deadline(limits)
      return useStream(await connection.newStream(protocol, { signal }), { ...limits, signal }, async (frames) => {
        await frames.write(message, { signal })
        return (await frames.read({ signal })).subarray()
      })
    },
    close: () => connection.close({ signal: AbortSignal.timeout(closeWithinMs) }),
    abort: (reason) => connection.abort(new Error(reason)),
  }
}

function deadline({ timeoutMs, signal }: Pick<ExchangeLimits, 'timeoutMs' | 'signal'>): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)])
}

/** Runs one exchange on a stream, which is always closed. `maxBytes` limits the message of the other side. */
async function useStream<Result>(
  stream: Stream,
  { maxBytes, signal }: Pick<ExchangeLimits, 'maxBytes' | 'signal'>,
  exchange: (frames: LengthPrefixedStream) => Promise<Result>,
): Promise<Result> {
  try {
    // The reader buffers a whole frame and its length before it returns the frame.
    const result = await exchange(lpStream(stream, { maxDataLength: maxBytes, maxBufferSize: maxBytes + 16 }))
    await stream.close({ signal })
    return result
  } catch (error) {
    stream.abort(error instanceof Error ? error : new Error(String(error)))
    throw error
  }
}
