import { jsonIn } from '@windlass/interfaces/json-text'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { tcpPortSchema } from '@windlass/interfaces/quantities'
import { z } from 'zod'

const addressPattern = /^\/(ip4|ip6|dns[46]?)\/([^/]+)\/tcp\/(\d+)(?:\/p2p\/12D3KooW[1-9A-HJ-NP-Za-km-z]{44})?$/

/** Parses the multiaddress of a peer; `undefined` if it is invalid. An IPv6 host is in brackets, as in a URL. */
export function parsePeer(address: string): { readonly host: string; readonly port: number } | undefined {
  const [, protocol, host = '', digits] = addressPattern.exec(address) ?? []
  const hostSchema = protocol === 'ip4' ? z.ipv4() : protocol === 'ip6' ? z.ipv6() : z.hostname()
  const port = tcpPortSchema.safeParse(Number(digits)).data
  if (port === undefined || !hostSchema.safeParse(host).success) return undefined
  return { host: protocol === 'ip6' ? `[${host}]` : host, port }
}

const peersSchema = z.array(
  z
    .string()
    .refine(
      (address) => parsePeer(address) !== undefined,
      'expected /ip4/ADDRESS/tcp/PORT or /dns4/NAME/tcp/PORT, optionally followed by /p2p/ and a peer ID',
    ),
)

/** The fields that connect the nodes of Windlass with nodes outside their stack. */
export const peerFields = {
  peers: peersSchema.optional().describe('Nodes outside this stack to dial, such as /ip4/10.0.0.2/tcp/30303'),
  p2pHost: z
    .union([z.ipv4(), z.ipv6()], 'expected an IP address of this machine, or 0.0.0.0 for all of them')
    .optional()
    .describe('On a local target: address on which only the port for peers is opened, such as 0.0.0.0'),
}

export const peersVariable = variableOfKey('bootstrapPeers')

interface PeerSettings {
  readonly peers?: readonly string[] | undefined
  readonly env: Readonly<Record<string, string>>
}

/** Returns the peers in `WINDLASS_BOOTSTRAP_PEERS` under `env`; `undefined` if it is missing or invalid. */
export function peersOfVariable({ env }: PeerSettings): readonly string[] | undefined {
  return peersSchema.safeParse(jsonIn(env[peersVariable] ?? '')).data
}

/** Lists the addresses outside its stack that a chain dials. */
export function outsidePeersOf(chain: PeerSettings): readonly string[] {
  return [...new Set([...(chain.peers ?? []), ...(peersOfVariable(chain) ?? [])])]
}
