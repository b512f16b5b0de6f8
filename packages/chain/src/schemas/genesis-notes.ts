import { isRecord } from '@windlass/interfaces/json-text'
import { type GenesisConfig, genesisKeys } from './genesis.ts'

type Section = Readonly<Record<string, unknown>>

/** Each of these forks builds on all before it. Forks that only delay the difficulty bomb are optional. */
const requiredForks = [
  'homesteadBlock',
  'eip150Block',
  'eip155Block',
  'eip158Block',
  'byzantiumBlock',
  'constantinopleBlock',
  'petersburgBlock',
  'istanbulBlock',
  'berlinBlock',
  'londonBlock',
  'shanghaiTime',
  'cancunTime',
  'pragueTime',
  'osakaTime',
] as const

/** A node applies these forks together with another one, if the genesis names only that. */
const impliedBy: Readonly<Record<string, string>> = {
  eip155Block: 'eip158Block',
  eip158Block: 'eip155Block',
  petersburgBlock: 'constantinopleBlock',
}

/**
 * Returns the lines that `config` lacks before its newest fork, such as `berlinBlock: 0`. Besu turns such forks on and
 * go-ethereum refuses the file, while a node of Windlass leaves them off.
 */
export function missingForkLines(config: GenesisConfig): readonly string[] {
  const isScheduled = (key: string) => config[key] !== undefined
  return requiredForks.flatMap((key, index) => {
    const next = requiredForks.slice(index + 1).find(isScheduled)
    if (next === undefined || isScheduled(key) || isScheduled(impliedBy[key] ?? key)) return []
    // A fork by height cannot begin at a time, so it begins with the last one before it.
    const isBeforeTimes = key.endsWith('Block') && next.endsWith('Time')
    const partner = isBeforeTimes ? requiredForks.slice(0, index).findLast(isScheduled) : next
    return `${key}: ${partner === undefined ? 0 : config[partner]}`
  })
}

/** Says which forks are off although a later one is scheduled. `lines` are those of {@link missingForkLines}. */
export function describeGap(lines: readonly string[]): string {
  const keys = lines.map((line) => line.split(':')[0]).join(', ')
  return `leaves out ${keys} before a later fork, so these forks are off and compiled contracts may fail`
}

/** Returns the path of each key of a genesis that a node does not read, such as those of Besu. */
export function unusedKeys(section: Section, path: readonly string[] = []): readonly (readonly string[])[] {
  const known = genesisKeys[path.join('.').toLowerCase()]?.map((key) => key.toLowerCase())
  if (known === undefined) return []
  return Object.entries(section).flatMap(([key, value]) => {
    if (value === null) return []
    if (!known.includes(key.toLowerCase())) return [[...path, key]]
    return isRecord(value) ? unusedKeys(value, [...path, key]) : []
  })
}

/** Returns a genesis without its {@link unusedKeys}, which do not make it another chain. */
export function withoutUnusedKeys<Genesis extends Section>(genesis: Genesis): Genesis {
  return unusedKeys(genesis).reduce<Section>(without, genesis) as Genesis
}

function without(section: Section, [key = '', ...below]: readonly string[]): Section {
  const { [key]: value, ...others } = section
  return below.length > 0 && isRecord(value) ? { ...section, [key]: without(value, below) } : others
}

/** Returns a sentence for each way in which a parsed genesis file means something else here than in other clients. */
export function genesisWarnings(file: Section & { readonly config: GenesisConfig }): readonly string[] {
  const lines = missingForkLines(file.config)
  const unused = unusedKeys(file).map((path) => path.join('.'))
  return [
    ...(lines.length > 0 ? [`the genesis file ${describeGap(lines)}`] : []),
    ...(unused.length > 0 ? [`these keys of the genesis file have no effect: ${unused.join(', ')}`] : []),
  ]
}
