import { maskSecrets } from '../code/mask-secrets.ts'
import type { Home } from '../files/home.ts'
import { containerObjection } from '../processes/containers.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { HiddenValues } from '../state/hidden-values.ts'
import { type CommandCheck, watchCommand } from './command-probe.ts'
import type { WatchHealthOptions } from './watch-health.ts'

/**
 * Returns the readiness checks that a container has besides its port probes. A process outside a container has none.
 */
export function containerChecks(
  home: Home,
  replica: DesiredReplica,
  watch: Pick<WatchHealthOptions, 'signal' | 'onFinding'>,
): Pick<WatchHealthOptions, 'objection' | 'watchCommand'> {
  const { container } = replica.launch
  if (container === undefined) return {}
  const check = commandCheckOf(home, replica)
  return {
    objection: () => containerObjection(container, container.ports[replica.care.probes.ready?.port ?? '']),
    watchCommand: check && (() => watchCommand({ ...watch, ...check })),
  }
}

/** The health check of a replica, if it is a container with a command as its probe. */
export function commandCheckOf(home: Home, { launch: { container }, care }: DesiredReplica): CommandCheck | undefined {
  const probe = care.probes.command
  if (container === undefined || probe === undefined) return undefined
  const reveal = (word: string) => (container.compose ? new HiddenValues(home).reveal(word) : word)
  return { container, probe, reveal, mask: (text) => maskSecrets(home, text) }
}
