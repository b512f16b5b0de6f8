import { isAddressMonitor, type Monitor } from '@windlass/detect/schemas/monitor-config'
import { alertKinds, type Choice, isAtLeast } from '@windlass/interfaces/alert-choice'
import type { Draft } from '../draft.ts'
import { alternatives } from '../finding.ts'
import { type Path, valueAt } from '../path.ts'
import { eachComponent, type Findings } from './system.ts'

/** Reports rules of receivers that no alert can meet, and matches of monitors that receivers would miss. */
export const checkReceivers = eachComponent(({ name: watcher, draft, system }) => {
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
  const read = hasConsumers ? all : detectors
  const unchosen = draft.alerts.filter(
    (_, index) => valueAt(system.components, [watcher, 'alerts', index, 'minSeverity']) === undefined,
  )
  const readByDefault = unchosen.flatMap(({ component }) => {
    const one = system.drafts.get(component)
    return one?.kind === 'detector' && one.role === 'api' ? all : [one]
  })
  const receivers = (draft.notify ?? []).map(({ only }, index) =>
    only === undefined ? checkDefault(['notify', index], readByDefault) : checkRules(['notify', index], only, read),
  )
  const unheard = [...system.drafts].filter(
    ([, one]) => one.kind === 'detector' && monitorsOf(one).length > 0 && !one.webhooks?.length && !read.includes(one),
  )
  if (!draft.notify?.some(({ only }) => only === undefined)) return receivers
  return [
    receivers,
    unheard.map(
      ([name]): Findings => ({
        path: ['notify'],
        at: 'key',
        severity: 'warning',
        isNote: true,
        message: `no receiver gets the matches of the monitors of \`${name}\``,
        hint: `Add \`{ component: ${name} }\` to the list \`alerts\` of the watcher.`,
      }),
    ),
  ]
})

function monitorsOf(draft: Draft | undefined): readonly Monitor[] {
  return draft?.kind === 'detector' ? (draft.config?.monitors ?? []) : []
}

/** Warns of matches that a receiver misses although the user has chosen no severity. */
function checkDefault(receiver: Path, detectors: readonly (Draft | undefined)[]): Findings {
  const missed = detectors.flatMap(monitorsOf).flatMap((monitor) => {
    const { name, severity } = monitor
    if (severity !== undefined) return isAtLeast(severity, 'high') ? [] : `the matches of \`${name}\``
    return isAddressMonitor(monitor) ? `a pause of \`${name}\`` : []
  })
  if (missed.length === 0) return []
  return {
    path: receiver,
    severity: 'warning',
    isNote: true,
    message: `gets alerts only from \`high\` on, so it misses ${[...new Set(missed)].join(', ')}`,
    hint: 'Give it `only: [{ monitors: all }, { minSeverity: high }]`, or choose a `minSeverity` under `alerts`.',
  }
}

function checkRules(receiver: Path, rules: Choice | undefined, detectors: readonly (Draft | undefined)[]): Findings {
  const configs = detectors.map((one) => (one?.kind === 'detector' ? one.config : undefined))
  // A detector that is invalid, or that this environment omits, may have any monitor.
  if (configs.includes(undefined)) return []
  const known = configs.flatMap((config) => config?.monitors ?? []).map(({ name }) => name)
  return (rules ?? []).map(({ monitors, own, types = [] }, index): Findings => {
    const path = [...receiver, 'only', index]
    const wantsAlerts = own || monitors !== undefined || ['alert', ...alertKinds].some((kind) => types.includes(kind))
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
