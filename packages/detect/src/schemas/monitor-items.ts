import {
  abiItemsOf,
  directionAlone,
  type MonitorProblem,
  resolveMonitor,
  valueAs,
  type Watched,
} from './monitor-abi.ts'
import { type Monitor, watchesAllFailures, watchesWholeAbi } from './monitor-config.ts'

/** Each pair of an address and an event or function is compared with every transaction. */
const maxPairs = 2_000

const outflowKeys = ['outflowShare', 'tokens', 'expectedRecipients'] as const

/** The keys that cannot be combined with each key. */
const exclusions: readonly (readonly [keyof Monitor, readonly (keyof Monitor)[]])[] = [
  ['event', ['view', 'failed']],
  ['function', ['view']],
  ['balance', ['abi', 'event', 'function', 'view', 'args', 'when', 'failed', 'silentSeconds', ...outflowKeys]],
  ['failed', ['view', 'silentSeconds', ...outflowKeys]],
  ['silentSeconds', outflowKeys],
]

/**
 * Resolves all events, functions and views of a monitor, and checks its conditions. An ABI alone stands for its events.
 *
 * @param fileText Content of the file that `abi` names.
 */
export function resolveItems(
  monitor: Monitor,
  fileText?: string,
): { readonly items: readonly Watched[]; readonly problem?: MonitorProblem | undefined } {
  const problem = exclusionProblem(monitor) ?? balanceProblem(monitor)
  if (problem !== undefined) return { items: [], problem }
  const abiText = Array.isArray(monitor.abi) ? JSON.stringify(monitor.abi) : fileText
  const common = { ...monitor, event: undefined, function: undefined, view: undefined }
  const named = (['event', 'function', 'view'] as const).flatMap((kind) =>
    [monitor[kind] ?? []].flat().map((name) => resolveMonitor({ ...common, [kind]: name }, abiText)),
  )
  const isWholeAbi = abiText !== undefined && watchesWholeAbi(monitor)
  const resolved = isWholeAbi ? eventsIn(abiText).map((event) => resolveMonitor({ ...common, event })) : named
  if (isWholeAbi && resolved.length === 0) {
    const hint = 'Name an artifact or an ABI in JSON; for a proxy, that of its implementation.'
    return { items: [], problem: { path: ['abi'], message: 'is no ABI with events', hint } }
  }
  if (resolved.length === 0)
    return {
      items: [],
      problem: resolveMonitor(watchesAllFailures(monitor) ? { ...common, abi: undefined } : common).problem,
    }
  const items = new Map(resolved.flatMap(({ watched }) => (watched ? [[watched.kind + watched.hash, watched]] : [])))
  if (items.size * [monitor.address].flat().length > maxPairs) {
    const message = `makes more than ${maxPairs} pairs of an address and an event or function`
    return {
      items: [],
      problem: { path: ['address'], message, hint: 'List only the events and functions that matter.' },
    }
  }
  return { items: [...items.values()], problem: resolved.find((one) => one.problem)?.problem }
}

/** Returns the events of an ABI that have a topic, each as JSON; none if the text is no ABI. */
function eventsIn(abiText: string): string[] {
  try {
    return abiItemsOf(JSON.parse(abiText.replace(/^\uFEFF/, '')))
      .filter((item) => item.type === 'event' && !item.anonymous)
      .map((item) => JSON.stringify(item))
  } catch {
    return []
  }
}

function exclusionProblem(monitor: Monitor): MonitorProblem | undefined {
  for (const [key, excluded] of exclusions) {
    const other = monitor[key] && excluded.find((one) => monitor[one])
    if (other) return { path: [other], message: `cannot stand beside \`${key}\``, hint: 'Write one monitor for each.' }
  }
  if (!(monitor.view && monitor.silentSeconds && monitor.when)) return undefined
  return {
    path: ['when'],
    message: 'has no effect on a view with `silentSeconds`',
    hint: 'Write one monitor for each.',
  }
}

function balanceProblem({ balance }: Monitor): MonitorProblem | undefined {
  if (balance === undefined) return undefined
  if (balance.direction && balance.changePercent === undefined) return { path: ['balance'], ...directionAlone }
  if ((balance.below ?? balance.above ?? balance.changePercent) === undefined)
    return { path: ['balance'], message: 'compares nothing', hint: 'Add `below`, `above` or `changePercent`.' }
  const wrong = (['below', 'above'] as const).find((key) => valueAs('uint256', balance[key] ?? 0) === undefined)
  const hint = 'Write it in the smallest units: "0.5e18" is half an ether.'
  return wrong && { path: ['balance', wrong], message: 'is not a whole number', hint }
}
