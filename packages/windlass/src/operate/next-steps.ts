import { developmentAccount } from '@windlass/chain/development-account'
import type { ChainAccess } from '@windlass/dashboard/answers'
import { mayFail } from '@windlass/errors/may-fail'
import { chainIdOf } from '@windlass/stack/chain'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import type { ObservedResource } from '@windlass/target/observation'

/** The mnemonic that development tools share, and its first accounts. */
const mnemonic = 'test test test test test test test test test test test junk'
const mnemonicAccounts = [
  {
    address: '0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266',
    privateKey: '0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80',
  },
  {
    address: '0x70997970C51812dc3A010C7d01b50e0d17dc79C8',
    privateKey: '0x59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d',
  },
]

interface WalletAccess extends ChainAccess {
  /** The first account of `eth_accounts`, unless it is among `accounts`. Tools without a key of their own send from it. */
  readonly defaultSender?: ChainAccess['accounts'][number] | undefined
}

/** Says how a wallet and a browser reach the release on this host. */
export interface NextSteps {
  readonly chains: readonly WalletAccess[]
  readonly detectors: readonly { readonly component: string; readonly url: string }[]
}

/** The addresses of a release. Sends development ether to the accounts of the mnemonic at the first time. */
export async function nextSteps(
  stack: Stack,
  resources: readonly ObservedResource[],
  signal: AbortSignal,
): Promise<NextSteps> {
  const chains: WalletAccess[] = []
  const detectors: NextSteps['detectors'][number][] = []
  for (const [component, described] of Object.entries(stack.components)) {
    const replicas = resources.filter((resource) => resource.component === component).flatMap((found) => found.replicas)
    const urlOf = (port: string) =>
      replicas.flatMap(({ addresses }) => addresses[port] ?? []).map((at) => `http://${at}`)[0]
    const [rpc, api] = [urlOf('rpc'), urlOf('api')]
    if (described.kind === 'detector' && api !== undefined) detectors.push({ component, url: api })
    if (described.kind === 'chain' && described.facts === undefined && rpc !== undefined)
      chains.push({ component, rpc, chainId: chainIdOf(described), ...(await accountsOf(described, rpc, signal)) })
  }
  return { chains, detectors }
}

/** The accounts of the mnemonic; on nodes that cannot fund them, the last ones of genesis, which no traffic uses. */
async function accountsOf(
  { consensus }: ComponentOf<'chain'>,
  url: string,
  signal: AbortSignal,
): Promise<Pick<WalletAccess, 'accounts' | 'mnemonic' | 'defaultSender'>> {
  const { developmentAccounts: count } = consensus
  // The import is lazy, because the libraries of this module would delay the deploy.
  const { checksumAddress, fundAccounts, unlockedAccounts } = await import('@windlass/chain/fund-accounts')
  const addresses = mnemonicAccounts.map(({ address }) => address)
  const funded = count === 0 ? [] : await fundAccounts(url, addresses, signal).catch(mayFail({ fallback: [] }))
  const accounts = Array.from({ length: Math.min(addresses.length, count) }, (_, shown) => {
    const { address, privateKey } = developmentAccount(count - 1 - shown)
    return { address: checksumAddress(address), privateKey: `0x${Buffer.from(privateKey).toString('hex')}` }
  })
  if (funded.length < addresses.length) return { mnemonic: undefined, accounts }
  const [sender] = await unlockedAccounts(url, signal).catch(mayFail({ fallback: [] }))
  const defaultSender = accounts.find(({ address }) => address.toLowerCase() === sender?.toLowerCase())
  return { mnemonic, accounts: mnemonicAccounts, defaultSender }
}

/** Fits 80 columns: each address and each key has its own line. */
export function nextStepLines({ chains, detectors }: NextSteps): readonly string[] {
  return [
    ...chains.flatMap(({ component, rpc, chainId, accounts, mnemonic: words, defaultSender }) => [
      `${component}: JSON-RPC for a wallet at ${rpc}, chain ID ${chainId}`,
      ...(words === undefined ? [] : [`  mnemonic ${words}`]),
      ...accounts.flatMap(({ address, privateKey }) => [`  account ${address}`, `  key ${privateKey}`]),
      ...(defaultSender
        ? [`  account ${defaultSender.address} (Hardhat's default sender)`, `  key ${defaultSender.privateKey}`]
        : []),
      ...(accounts.length > 0 ? ['  These accounts are funded. Their keys are public: use them only here.'] : []),
    ]),
    ...detectors.map(({ component, url }) => `${component}: anomalies at ${url}/api/v1/anomalies`),
  ]
}

/** Hardhat, Foundry and wallets look for JSON-RPC on this port by default. */
const usualRpcPort = 8545

/** Warns if a chain has its peers where development tools expect JSON-RPC, as it does by default. */
export function peerPortLines({ components }: Stack): readonly string[] {
  return Object.entries(components)
    .filter(([, one]) => one.kind === 'chain' && one.client === 'windlass' && one.ports.p2p === usualRpcPort)
    .flatMap(([name]) => [
      `${name}: port ${usualRpcPort} is for peers. Hardhat and Foundry expect JSON-RPC there:`,
      `  give them the address above, or set ports: { p2p: 30303, rpc: ${usualRpcPort} }`,
    ])
}
