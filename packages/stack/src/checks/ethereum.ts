import type { Draft } from '../draft.ts'
import { imageRepository } from '../references.ts'
import { eachComponent, type Findings } from './system.ts'

type Versions = Readonly<Record<string, string>>

/** The fork of December 2025. */
const fusaka: Versions = {
  geth: '1.16.7',
  reth: '1.9.0',
  besu: '25.11.0',
  nethermind: '1.35.2',
  lodestar: '1.36.0',
  lighthouse: '8.0.0',
  prysm: '7.0.0',
  teku: '25.11.0',
}

/** The oldest versions that are expected to know the last fork of each public network. Sepolia forked on 6 October 2026. */
const leastVersions: Readonly<Record<string, Versions>> = {
  mainnet: fusaka,
  hoodi: fusaka,
  sepolia: {
    geth: '1.17.10',
    reth: '2.11.0',
    besu: '26.11.1',
    nethermind: '2.2.2',
    lodestar: '1.50.1',
    lighthouse: '8.3.3',
    prysm: '7.3.1',
    teku: '26.10.3',
  },
}

/** Says that the tag of an image is too old for a network; undefined if it is not, or names no version. */
export function tooOldFor(network: unknown, client = '', image = ''): string | undefined {
  const least = leastVersions[String(network)]?.[client]
  const version = /^v?(\d+\.\d+\.\d+)/.exec(image.slice(imageRepository(image).length + 1))?.[1]
  if (least === undefined || version === undefined) return undefined
  if (version.localeCompare(least, 'en', { numeric: true }) >= 0) return undefined
  return `${client} ${version} may not know the last fork of ${network}, for which Windlass expects ${least} or later`
}

/** Warns of clients that would leave their network at its last fork. */
export const checkClientVersions = eachComponent(({ draft, system }): Findings => {
  const chain = draft.kind === 'validator' ? system.drafts.get(draft.node ?? '') : draft
  if (chain?.kind !== 'chain' || (draft.kind !== 'chain' && draft.kind !== 'validator')) return []
  const beacon = draft.kind === 'chain' ? draft.beacon : undefined
  const clients = [
    { path: ['image'], message: tooOldFor(chain.network, draft.client, draft.image) },
    { path: ['beacon', 'image'], message: tooOldFor(chain.network, beacon?.client, beacon?.image) },
  ]
  const hint = 'Name a later version: a client that does not know a fork leaves the chain.'
  return clients.flatMap(({ path, message }) => (message ? { severity: 'warning', path, message, hint } : []))
})

/** Warns of files that the clients of a private network will not find on this machine. */
export const checkNetworkFiles = eachComponent(({ draft, system }): Findings => {
  const files = draft.kind === 'chain' && typeof draft.network === 'object' ? draft.network.files : undefined
  if (draft.kind !== 'chain' || files === undefined) return []
  const directory = files.startsWith('/') ? files : `${draft.directory ?? '.'}/${files}`
  const missing = neededFiles(draft).filter((file) => !system.exists(`${directory}/${file}`))
  if (missing.length === 0) return []
  const hint = 'Add them to that directory: the clients do not start without them.'
  return { severity: 'warning', path: ['network', 'files'], message: `lacks ${missing.join(', ')}`, hint }
})

function neededFiles({ client, beacon }: Extract<Draft, { kind: 'chain' }>): readonly string[] {
  return [
    ...(client === 'custom' ? [] : [client === 'nethermind' ? 'chainspec.json' : 'genesis.json']),
    ...(beacon?.client === 'custom' ? [] : ['config.yaml', 'genesis.ssz']),
    ...(beacon?.client === 'lighthouse' ? ['deposit_contract_block.txt'] : []),
  ]
}
