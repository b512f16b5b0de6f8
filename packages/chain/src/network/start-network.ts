import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import type { PrivateKey } from '@libp2p/interface'
import { restrictToOwner } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import type { Logger } from '@windlass/service/logger'
import { writeAtomically } from '@windlass/service/write-atomically'
import { gossipTopics } from './gossip.ts'
import { createLibp2pHost, type ListenAddress } from './libp2p-host.ts'
import { libp2pTransport } from './libp2p-transport.ts'
import { joinNetwork, type Network, type NetworkOptions } from './network.ts'
import { identityOfKey } from './node-key.ts'
import { checkAddresses } from './peers/peer-addresses.ts'

interface StartNetworkOptions extends Omit<NetworkOptions, 'transport'> {
  /** Directory for the identity of the node, unless a key file is configured. */
  readonly dataDir: string
  readonly identityKeyFile?: string | undefined
  readonly listen: ListenAddress
  /** Multiaddresses announced to peers instead of those listened on. */
  readonly announcedAddresses?: readonly string[] | undefined
}

/**
 * Opens the peer-to-peer port and starts dialing peers.
 *
 * Throws `CHAIN_P2P_LISTEN_FAILED`, `CHAIN_IDENTITY_UNREADABLE` or `CHAIN_BOOTSTRAP_INVALID`.
 */
export async function startNetwork(options: StartNetworkOptions): Promise<Network> {
  const { dataDir, identityKeyFile, listen, ledger, maxPeers, bootstrapPeers, announcedAddresses = [] } = options
  checkAddresses('bootstrap peer', bootstrapPeers)
  checkAddresses('announced address', announcedAddresses)
  const privateKey = await loadIdentity(dataDir, identityKeyFile, options.logger)
  const topics = Object.values(gossipTopics(ledger.genesis.hash()))
  const host = await createLibp2pHost({ privateKey, ...listen, announcedAddresses, maxPeers, topics })
  return joinNetwork({ ...options, transport: libp2pTransport(host, listen) })
}

const fileName = 'peer-identity.key'

/**
 * Returns the identity key of the node, by which its peers know it: the Ed25519 seed in `keyFile`, in hex, or the key
 * in the data directory, which is created on the first start.
 *
 * The created file is readable only by its owner. Throws `CHAIN_IDENTITY_UNREADABLE` if a file contains no valid key: a
 * node never changes its identity silently.
 */
export async function loadIdentity(dataDir: string, keyFile?: string, logger?: Logger): Promise<PrivateKey> {
  if (keyFile !== undefined) return configuredIdentity(keyFile)
  const path = join(dataDir, fileName)
  try {
    const bytes = await readFile(path)
    if (!restrictToOwner(path)) logger?.warn({ path }, 'other users of this machine can read the key of this node')
    return privateKeyFromProtobuf(bytes)
  } catch (cause) {
    if (systemCode(cause) === 'ENOENT') return createIdentity(path, dataDir)
    throw new CodedError('CHAIN_IDENTITY_UNREADABLE', `The peer identity in ${path} cannot be read.`, {
      hint: 'Restore the file from a backup, or remove it to let the node create a new identity.',
      cause,
    })
  }
}

async function configuredIdentity(path: string): Promise<PrivateKey> {
  try {
    return await identityOfKey(await readFile(path, 'utf8'))
  } catch (error) {
    throw new CodedError('CHAIN_IDENTITY_UNREADABLE', `The identity key of the node in ${path} cannot be read.`, {
      hint: 'Put 64 hex digits in the file, or remove identityKeyFile to let the node create its own key.',
      cause: error,
    })
  }
}

async function createIdentity(path: string, dataDir: string): Promise<PrivateKey> {
  await mkdir(dataDir, { recursive: true })
  const key = await generateKeyPair('Ed25519')
  await writeAtomically({ path, content: privateKeyToProtobuf(key), mode: 0o600 })
  return key
}
