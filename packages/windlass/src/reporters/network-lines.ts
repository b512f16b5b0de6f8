import { majorityOf, type SignerState } from '@windlass/facts/clique-signers'
import type { ReleaseStatusReport } from '@windlass/rollout/status'
import { tableLines } from './text-layout.ts'

type Network = NonNullable<ReleaseStatusReport['networks']>[number]

/** Shows what a partner needs to join each chain, the peers of its nodes, and who signs its blocks. */
export function networkLines({ networks = [] }: ReleaseStatusReport): readonly string[] {
  return networks.flatMap((network) => [joinLines, peerLines, signerLines, gasLines].flatMap((lines) => lines(network)))
}

function joinLines({ component, chainId, genesisHash, addresses, limit }: Network): readonly string[] {
  return [
    `To join ${component}: chain ID ${chainId}, genesis ${genesisHash}`,
    `  peers: [${addresses.join(', ')}]${limit ? `  # ${limit}` : ''}`,
  ]
}

function peerLines({ component, peers }: Network): readonly string[] {
  if (peers.length === 0) return []
  const rows = peers.map(({ replica, address, height, isRefused }) => [
    replica,
    address,
    `at height ${height}${isRefused ? ', under other rules' : ''}`,
  ])
  return [`Peers of ${component}:`, ...tableLines(rows).map((line) => `  ${line}`)]
}

function gasLines({ component, gasLimit, targetGasLimit }: Network): readonly string[] {
  if (gasLimit === undefined) return []
  const target = targetGasLimit === undefined ? '' : `, with a target of ${targetGasLimit}`
  return [`Gas limit of ${component}: ${gasLimit}${target}`]
}

function signerLines({ component, signers, candidates, votes = [] }: Network): readonly string[] {
  if (signers === undefined) return []
  const needed = majorityOf(signers)
  const countFor = (address: string) => votes.filter(({ candidate }) => candidate === address).length
  const tally = (address: string) => `${countFor(address)} of ${needed} votes`
  const proposed = votes.filter(({ authorize }) => authorize).map(({ candidate }) => candidate)
  const rows = [
    ...signers.map((signer) => [
      signer.address,
      signer.replicas.join(', ') || '-',
      `${activityText(signer)}${countFor(signer.address) > 0 ? `; ${tally(signer.address)} to remove it` : ''}`,
    ]),
    ...[...new Set([...candidates.map(({ address }) => address), ...proposed])].map((address) => [
      address,
      candidates.find((candidate) => candidate.address === address)?.replica ?? '-',
      `not a signer; ${tally(address)} to add it`,
    ]),
  ]
  const signing = signers.filter(({ state }) => state === 'signing').length
  return [
    `Signers of ${component}: ${signing} of ${signers.length} sign, and the chain needs ${needed}`,
    ...tableLines(rows).map((line) => `  ${line}`),
  ]
}

function activityText({ state, lastHeight }: SignerState): string {
  const last = lastHeight === undefined ? 'signed no recent block' : `signed block ${lastHeight}`
  if (state === 'absent') return `absent, ${last}`
  return state === 'unproven' && lastHeight !== undefined ? `missed its turn, ${last}` : last
}
