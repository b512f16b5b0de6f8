import { tooOldFor } from '@windlass/interfaces/client-versions'
import type { Draft } from '../draft.ts'
import { imageRepository } from '../references.ts'
import { eachComponent, type Findings } from './system.ts'

/** Says that the tag of an image is too old for a network; undefined if it is not, or names no version. */
export function imageTooOldFor(network: unknown, client = '', image = ''): string | undefined {
  return tooOldFor(network, client, image.slice(imageRepository(image).length + 1))
}

/** Warns of clients that would leave their network at its last fork. */
export const checkClientVersions = eachComponent(({ draft, system }): Findings => {
  const chain = draft.kind === 'validator' ? system.drafts.get(draft.node ?? '') : draft
  if (chain?.kind !== 'chain' || (draft.kind !== 'chain' && draft.kind !== 'validator')) return []
  const beacon = draft.kind === 'chain' ? draft.beacon : undefined
  const clients = [
    { path: ['image'], message: imageTooOldFor(chain.network, draft.client, draft.image) },
    { path: ['beacon', 'image'], message: imageTooOldFor(chain.network, beacon?.client, beacon?.image) },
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
