import type { GenesisConfig } from './genesis.ts'

/** A fork or a transition in which two genesis files differ. */
interface ForkChange {
  readonly key: string
  readonly field: 'number' | 'timestamp'
  /** The first height or time at which the two files differ. */
  readonly start: bigint
}

/** A change that applies to existing blocks. */
export interface PassedFork {
  readonly key: string
  /** The first block that it applies to. */
  readonly height: bigint
}

type Header = Readonly<Record<ForkChange['field'], bigint>>

/** Whether a key of `config` says from which block or time on other rules apply. */
export function isScheduled(key: string): boolean {
  return key === 'transitions' || key === 'blobSchedule' || isFork(key)
}

function isFork(key: string): boolean {
  return /(Block|Time)$/.test(key)
}

/** Lists the forks and transitions in which two configurations differ. */
export function forkChanges(before: GenesisConfig, now: GenesisConfig): readonly ForkChange[] {
  const changed = (key: string, forkKey: string): ForkChange[] => {
    const starts = [before[forkKey], now[forkKey]].filter((start) => typeof start === 'number')
    const field = forkKey.endsWith('Time') ? 'timestamp' : 'number'
    return starts.length === 0 ? [] : [{ key, field, start: BigInt(Math.min(...starts)) }]
  }
  const blobForks = differentKeys(before.blobSchedule ?? {}, now.blobSchedule ?? {})
  return [
    ...differentKeys(before, now).flatMap((key) => (isFork(key) ? changed(key, key) : [])),
    ...blobForks.flatMap((fork) => changed(`blobSchedule.${fork}`, `${fork}Time`)),
    ...signerChanges(before, now),
  ]
}

function signerChanges(before: GenesisConfig, now: GenesisConfig): readonly ForkChange[] {
  const entriesOf = ({ transitions }: GenesisConfig): string[] =>
    (transitions?.clique ?? []).map(({ block, validators }) => `${block} ${validators.toSorted()}`)
  const [old, wanted] = [entriesOf(before), entriesOf(now)]
  const changed = [...old, ...wanted].filter((entry) => !old.includes(entry) || !wanted.includes(entry))
  const heights = changed.map((entry) => Number.parseInt(entry, 10))
  return heights.length === 0 ? [] : [{ key: 'transitions', field: 'number', start: BigInt(Math.min(...heights)) }]
}

/** Finds the changes that apply to the blocks up to `head`, earliest first. */
export async function passedForks(
  changes: readonly ForkChange[],
  head: Header,
  timestampAt: (height: bigint) => Promise<bigint>,
): Promise<readonly PassedFork[]> {
  const passed: PassedFork[] = []
  for (const { key, field, start } of changes.filter((change) => change.start <= head[change.field])) {
    const applies = async (height: bigint) => (await timestampAt(height)) >= start
    passed.push({ key, height: field === 'number' ? start : await firstHeight(head.number, applies) })
  }
  return passed.toSorted((a, b) => Number(a.height - b.height))
}

/** Finds the height from which on a condition holds. Returns the height after `top` if it does not hold there. */
export async function firstHeight(top: bigint, holds: (height: bigint) => Promise<boolean>): Promise<bigint> {
  let [low, high] = [0n, top + 1n]
  while (low < high) {
    const middle = (low + high) / 2n
    if (await holds(middle)) high = middle
    else low = middle + 1n
  }
  return low
}

/** Lists the keys whose values differ. */
export function differentKeys(
  before: Readonly<Record<string, unknown>>,
  now: Readonly<Record<string, unknown>>,
): string[] {
  const text = (value: unknown): string | undefined =>
    JSON.stringify(value, (_key, part: unknown) => (typeof part === 'bigint' ? `${part}` : part))
  return [...new Set([...Object.keys(before), ...Object.keys(now)])].filter(
    (key) => text(before[key]) !== text(now[key]),
  )
}
