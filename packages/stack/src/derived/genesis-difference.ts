import { isDeepStrictEqual } from 'node:util'
import { withoutUnusedKeys } from '@windlass/chain/schemas/genesis-notes'
import { isRecord, jsonIn } from '@windlass/interfaces/json-text'
import type { ComponentOf } from '../component.ts'
import { valueAt } from '../path.ts'

/** The documents that define a chain, by the name of their setting or file. */
export type GenesisDocuments = Readonly<Record<string, unknown>>

/** The height and the Unix time by which a rollout has reached every node. */
export interface RolloutEnd {
  readonly height: number
  readonly timeSeconds: number
}

/** Recognises a genesis by its usual file names. */
export function isGenesisFile(path: string): boolean {
  return /(genesis|chain[-_]?spec)[^/]*\.(json|ssz)$/i.test(path)
}

/** Picks the genesis files from texts by path. JSON is parsed, so that its layout does not count. */
export function genesisFiles(texts: readonly (readonly [path: string, text: unknown])[]): GenesisDocuments {
  const files = texts.filter(([path]) => isGenesisFile(path))
  return Object.fromEntries(files.map(([path, text]) => [path, jsonIn(String(text)) ?? text]))
}

/** Returns what the stack file says about the genesis of a chain. `consensusDifference` covers the setting `consensus`. */
export function describedGenesis({ genesis, network, mounts = {} }: ComponentOf<'chain'>): GenesisDocuments {
  return {
    genesis: genesis && withoutUnusedKeys(genesis),
    network: typeof network === 'object' ? { chainId: network.chainId, slotSeconds: network.slotSeconds } : network,
    ...genesisFiles(Object.entries(mounts).map(([path, { text }]) => [path, text])),
  }
}

/**
 * Names the changes that take effect before `end`, such as `genesis.json (config.chainId)`. A document that only one side has is
 * not compared, because the nodes may have got the same one in another way.
 */
export function unscheduledChanges(
  previous: GenesisDocuments,
  next: GenesisDocuments,
  end: RolloutEnd,
): readonly string[] {
  return Object.entries(next).flatMap(([name, wanted]) => {
    if (previous[name] === undefined || wanted === undefined) return []
    const path = firstDifference(inEffect(previous[name], end), inEffect(wanted, end))
    if (path === undefined) return []
    return [path.length === 0 ? name : `${name} (${path.join('.')})`]
  })
}

/** Names a changed setting of a genesis that is no fork or transition, and so has no height or time from which it applies. */
export function fixedChange(previous: unknown, next: unknown): string | undefined {
  if (previous === undefined || next === undefined) return undefined
  const start: RolloutEnd = { height: 0, timeSeconds: 0 }
  return firstDifference(inEffect(previous, start), inEffect(next, start))?.join('.')
}

/** Leaves out what a genesis in the format of go-ethereum or Besu schedules from `end` on. */
function inEffect(genesis: unknown, end: RolloutEnd): unknown {
  if (!isRecord(genesis) || !isRecord(genesis['config'])) return genesis
  const { blobSchedule, transitions, ...settings } = genesis['config']
  const isLater = (key: string, value: unknown) =>
    (/block$/i.test(key) && Number(value) >= end.height) || (/time$/i.test(key) && Number(value) >= end.timeSeconds)
  const config = Object.fromEntries(
    Object.entries(settings).filter(([key, value]) => value !== null && !isLater(key, value)),
  )
  config['blobSchedule'] = Object.fromEntries(
    Object.entries(blobSchedule ?? {}).filter(([fork]) => `${fork}Time` in config),
  )
  config['transitions'] = Object.values(transitions ?? {})
    .flat()
    .filter((one) => !isLater('block', valueAt(one, ['block'])))
  return { ...genesis, config }
}

function firstDifference(previous: unknown, next: unknown): readonly string[] | undefined {
  if (!isRecord(previous) || !isRecord(next)) return isDeepStrictEqual(previous, next) ? undefined : []
  for (const key of Object.keys({ ...previous, ...next })) {
    const below = firstDifference(previous[key], next[key])
    if (below !== undefined) return [key, ...below]
  }
  return undefined
}
