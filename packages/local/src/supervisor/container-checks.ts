import { maskSecrets } from '../code/mask-secrets.ts'
import type { Home } from '../files/home.ts'
import { containerObjection } from '../processes/containers.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { HiddenValues } from '../state/hidden-values.ts'
import { watchCommand } from './command-probe.ts'
import type { WatchHealthOptions } from './watch-health.ts'

/** What decides about a container besides the probes of its ports; nothing for a program of this machine. */
export function containerChecks(
  home: Home,
  { launch: { container }, care }: DesiredReplica,
  watch: Pick<WatchHealthOptions, 'signal' | 'onFinding'>,
): Pick<WatchHealthOptions, 'objection' | 'watchCommand'> {
  if (container === undefined) return {}
  const { ready, command: probe } = care.probes
  const reveal = (word: string) => (container.compose ? new HiddenValues(home).reveal(word) : word)
  const mask = (text: string) => maskSecrets(home, text)
  return {
    objection: () => containerObjection(container, container.ports[ready?.port ?? '']),
    watchCommand: probe && (() => watchCommand({ ...watch, container, probe, reveal, mask })),
  }
}
