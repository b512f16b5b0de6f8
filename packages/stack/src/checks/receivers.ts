import { alertKinds, type Choice } from '@windlass/contract/alert-choice'
import type { Draft } from '../draft.ts'
import { alternatives } from '../finding.ts'
import type { Path } from '../path.ts'
import { eachComponent, type Findings } from './system.ts'

/** Reports rules of receivers that no alert can meet, since such a receiver would stay silent. */
export const checkReceivers = eachComponent(({ draft, system }) => {
  if (draft.kind === 'detector')
    return (draft.webhooks ?? []).map(({ only, minSeverity }, index): Findings => {
      if (only === undefined || minSeverity === undefined) return checkRules(['webhooks', index], only, [draft])
      const hint = 'Move it into the rules that it should limit.'
      return { path: ['webhooks', index, 'minSeverity'], message: 'cannot stand beside `only`', hint }
    })
  if (draft.kind !== 'watcher' || draft.alerts === undefined) return []
  const detectors = draft.alerts.map(({ component }) => system.drafts.get(component))
  // With the role api, the monitors are those of consumers.
  const hasConsumers = detectors.some((one) => one?.kind === 'detector' && one.role === 'api')
  const all = [...system.drafts.values()].filter(({ kind }) => kind === 'detector')
  return (draft.notify ?? []).map(({ only }, index) =>
    checkRules(['notify', index], only, hasConsumers ? all : detectors),
  )
})

function checkRules(receiver: Path, rules: Choice | undefined, detectors: readonly (Draft | undefined)[]): Findings {
  const configs = detectors.map((one) => (one?.kind === 'detector' ? one.config : undefined))
  // A detector that is invalid, or that this environment omits, may have any monitor.
  if (configs.includes(undefined)) return []
  const known = configs.flatMap((config) => config?.monitors ?? []).map(({ name }) => name)
  return (rules ?? []).map(({ monitors, types = [] }, index): Findings => {
    const path = [...receiver, 'only', index]
    const wantsAlerts = monitors !== undefined || ['alert', ...alertKinds].some((kind) => types.includes(kind))
    if (wantsAlerts && detectors.length === 0)
      return {
        path,
        message: 'chooses alerts, but the watcher reads none',
        hint: 'Name the detector under `alerts` of the watcher.',
      }
    const unknown = Array.isArray(monitors) ? monitors.filter((name) => !known.includes(name)) : []
    return unknown.map((name) => ({
      path: [...path, 'monitors'],
      message: `there is no monitor \`${name}\``,
      hint: 'Name monitors of the detector, or write `monitors: all`.',
      ...alternatives(name, known),
    }))
  })
}
