import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import { CodedError } from '@windlass/errors/coded-error'

const loopback = /^\/(ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/

/** Parses an address that a peer shared: TCP with a peer ID, and loopback only if the peer is on this machine. */
export function readLearnedAddress(
  text: string,
  options: { readonly remote: string },
): { readonly address: string; readonly peerId: string } | undefined {
  if (!reachableFrom(text, options.remote)) return undefined
  try {
    const components = multiaddr(text).getComponents()
    const peerId = components.find(({ name }) => name === 'p2p')?.value
    const shape = components.map(({ name }) => name).join('/')
    if (peerId === undefined || !/^(ip4|ip6|dns|dns4|dns6)\/tcp\/p2p$/.test(shape)) return undefined
    return { address: text, peerId: peerIdFromString(peerId).toString() }
  } catch {
    // The text is not a valid multiaddress.
    return undefined
  }
}

/** Whether the peer at `remote` can reach `address`: a loopback address only from the same machine. */
export function reachableFrom(address: string, remote: string): boolean {
  return !loopback.test(address) || loopback.test(remote)
}

/** Throws `CHAIN_BOOTSTRAP_INVALID` if a configured address is not a multiaddress, as dialing it would always fail. */
export function checkAddresses(kind: 'bootstrap peer' | 'announced address', addresses: readonly string[]): void {
  for (const address of addresses) {
    try {
      multiaddr(address)
    } catch (cause) {
      throw new CodedError('CHAIN_BOOTSTRAP_INVALID', `The ${kind} ${address} is not a multiaddress.`, {
        hint: 'Write it as /ip4/10.0.0.1/tcp/8545 or /dns4/node-0.example/tcp/8545, with or without /p2p/ and a peer ID.',
        cause,
        details: { address },
      })
    }
  }
}
