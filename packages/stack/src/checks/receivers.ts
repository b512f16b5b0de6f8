import { alertKinds, type Choice } from '@windlass/interfaces/alert-choice'
import { detectorsReadBy } from '../components/watcher.ts'
import type { Draft } from '../draft.ts'
import { alternatives } from '../finding.ts'
import type { Path } from '../path.ts'
import { eachComponent, type Findings } from './system.ts'

/** Reports rules of receivers that no alert can meet. */
export const checkReceivers = eachComponent(({ draft, system }) => {
  if (draft.kind === 'detector')
    return (draft.webhooks ?? []).map(({ only, minSeverity }, index): Findings => {
      if (only === undefined || minSeverity === undefined) return checkRules(['webhooks', index], only, [draft])
      const hint = 'Move it into the rules that it should limit.'
      return { path: ['webhooks', index, 'minSeverity'], message: 'cannot stand beside `only`', hint }
    })
  if (draft.kind !== 'watcher') return []
  const served = detectorsReadBy(draft, system.drafts).map((name) => system.drafts.get(name))
  // With the role api, the monitors are those of consumers.
  const hasConsumers = served.some((one) => one?.kind === 'detector' && one.role === 'api')
  const all = [...system.drafts.values()].filter(({ kind }) => kind === 'detector')
  const listed = (draft.alerts ?? []).map(({ component }) => system.drafts.get(component))
  const read = [...new Set([...listed, ...(hasConsumers ? all : served)])]
  return (draft.notify ?? []).map(({ only }, index) => [
    checkRules(['notify', index], only, read),
    listed.length === 0 && read.length > 0 ? checkStrangers(['notify', index], only, read) : [],
  ])
})

/** Reports rules that choose alerts although the watcher reads only those about own addresses, and there are none. */
function checkStrangers(
  receiver: Path,
  rules: Choice | undefined,
  detectors: readonly (Draft | undefined)[],
): Findings {
  const hasOwn = (one: Draft | undefined) =>
    one?.kind === 'detector' && Boolean(one.config?.ownAddresses?.length || one.config?.monitors?.length)
  if (detectors.some(hasOwn)) return []
  return (rules ?? []).map((rule, index): Findings => {
    if (!choosesAlerts(rule) || rule.own || rule.monitors) return []
    return {
      path: [...receiver, 'only', index],
      message: 'chooses alerts about strangers, but the watcher reads none',
      hint: 'Name the detector under `alerts` of the watcher.',
    }
  })
}

function choosesAlerts({ monitors, own, types = [] }: Choice[number]): boolean {
  return own || monitors !== undefined || ['alert', ...alertKinds].some((kind) => types.includes(kind))
}

function checkRules(receiver: Path, rules: Choice | undefined, detectors: readonly (Draft | undefined)[]): Findings {
  const configs = detectors.map((one) => (one?.kind === 'detector' ? one.config : undefined))
  // A detector that is invalid, or that this environment omits, may have any monitor.
  if (configs.includes(undefined)) return []
  const known = configs.flatMap((config) => config?.monitors ?? []).map(({ name }) => name)
  return (rules ?? []).map((rule, index): Findings => {
    const { monitors } = rule
    const path = [...receiver, 'only', index]
    if (choosesAlerts(rule) && detectors.length === 0)
      return {
        path,
        message: 'chooses alerts, but the watcher reads none',
        hint: 'It needs a detector that serves an API, and `alerts` must not be empty.',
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
