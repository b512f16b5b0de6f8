import {
  isAddressMonitor,
  keyNeedingNode,
  type Monitor,
  watchesWholeAbi,
} from '@windlass/detect/schemas/monitor-config'
import type { ComponentOf } from '../component.ts'
import { eachComponent, type Findings } from './system.ts'

type Source = ComponentOf<'detector'>['sources'][number]

/** Reports monitors that could never match, because no source of their detector shows what they watch. */
export const checkMonitorSources = eachComponent(({ draft, system, name }) => {
  if (draft.kind !== 'detector' || draft.role === 'api' || !system.isToDeploy?.(name)) return []
  const { sources = [], config } = draft
  // A file of the past must not hide that a monitor cannot see the present.
  const live = sources.filter(({ kind }) => kind !== 'blocks')
  return (config?.monitors ?? []).map((monitor, index): Findings => {
    const ofChain = (live.length > 0 ? live : sources).filter((source) => mayHaveChain(source, monitor.chainId))
    const lacks = ofChain.map((source) => lackOf(source, monitor))
    if (lacks.length === 0 || lacks.includes(undefined)) return []
    return {
      path: ['config', 'monitors', index],
      message: `\`${monitor.name}\` would be blind: ${[...new Set(lacks)].join(', and ')}`,
      hint: 'Add a source of kind node or external-node, or remove the monitor.',
    }
  })
})

function mayHaveChain(source: Source, chainId: number | undefined): boolean {
  return chainId === undefined || !('chainId' in source) || (source.chainId ?? chainId) === chainId
}

/** Says what a monitor needs and a source lacks. Topics and files may have logs, which shows only when they are read. */
function lackOf({ kind }: Source, monitor: Monitor): string | undefined {
  if (kind === 'node' || kind === 'external-node') return undefined
  const key = keyNeedingNode(monitor)
  if (kind !== 'etherscan') return key && `\`${key}\` cannot be read from a ${kind === 'kafka' ? 'topic' : 'file'}`
  const lacking = (what: string) => `from Etherscan, the detector reads only transactions, and no ${what}`
  if (key === 'view' || key === 'balance') return lacking(`${key}s`)
  if (monitor.failed) return lacking('failures')
  return monitor.event || watchesWholeAbi(monitor) || isAddressMonitor(monitor) ? lacking('logs') : undefined
}
