import type { MonitorStatus } from '@windlass/interfaces/stream-status'

/** Says what each monitor sees. Replicas that see the same are shown once. */
export function monitorLines(monitors: readonly MonitorStatus[]): readonly string[] {
  return [...new Set(monitors.map(monitorText))].flatMap((text) => text.split('\n'))
}

function monitorText(monitor: MonitorStatus): string {
  const {
    name,
    address,
    source,
    chain,
    hasCode,
    controls,
    balances = [],
    recent,
    matches,
    lastMatch,
    unchecked,
    warning,
    problem,
  } = monitor
  const facts = [
    hasCode !== undefined && (hasCode ? 'has code' : 'has no code, so it is a wallet or a wrong address'),
    balances.length > 0 && `holds ${balances.join(', ')}`,
  ]
  const counts = [
    `${matches} since the start`,
    recent && `${recent.matches} in the ${recent.blocks} blocks before the last check`,
    lastMatch && `the latest is ${lastMatch}`,
  ]
  const lines = [
    `monitor ${name}: ${address} on ${chain ?? `the source ${source}`}`,
    facts.filter(Boolean).join('; '),
    controls && `recognised controls: ${controls.join(', ') || 'none'}`,
    unchecked && `not checked: ${unchecked}`,
    warning && `warning: ${warning}`,
    problem ? `cannot match: ${problem}` : `matches: ${counts.filter(Boolean).join('; ')}`,
  ]
  return lines.filter(Boolean).join('\n  ')
}
