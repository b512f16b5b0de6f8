import { join } from 'node:path'
import type { ComposeContainer } from '@windlass/contract/container-settings'
import { CodedError } from '@windlass/errors/coded-error'
import type { Home } from '../files/home.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { commonData } from './storage-conflicts.ts'

interface Renamed {
  readonly former: ComposeContainer
  readonly added: ComposeContainer
  /** In words. */
  readonly shared: string
}

/** New services with the data or the container name of one that is dropped. If both ran at once, a validator would sign twice. */
export function findRenamed(
  running: readonly ComposeContainer[],
  wanted: readonly ComposeContainer[],
): readonly Renamed[] {
  const dropped = servicesOnlyIn(running, wanted).filter(({ kind }) => kind !== 'job')
  return servicesOnlyIn(wanted, running).flatMap((added) =>
    dropped.flatMap((former) => {
      const shared = former.name === added.name ? `the container name ${added.name}` : commonData(former, added)
      return shared === undefined ? [] : { former, added, shared }
    }),
  )
}

/** Throws `LOCAL_TAKEOVER_REFUSED` for a renamed service. It may be one node of a chain, which a plan cannot stop first. */
export function refuseRenamed(running: readonly ComposeContainer[], wanted: readonly ComposeContainer[]): void {
  const [renamed] = findRenamed(running, wanted)
  if (renamed === undefined) return
  const { former, added, shared } = renamed
  const message = `The new service ${added.service} would start while ${former.service} still runs, and both use ${shared}.`
  throw new CodedError('LOCAL_TAKEOVER_REFUSED', message, {
    hint: `Nothing was changed. Deploy without either first, or run \`windlass down\`; then add ${added.service}. Named volumes and directories stay.`,
  })
}

function servicesOnlyIn(these: readonly ComposeContainer[], others: readonly ComposeContainer[]): ComposeContainer[] {
  return these.filter(({ service }) => !others.some((other) => other.service === service))
}

/**
 * Throws `LOCAL_TAKEOVER_REFUSED` if a replica has run in a project of another name, after which its volumes are named. The name
 * may come from a variable of the shell, or from the folder.
 */
export function refuseRenamedProject(home: Home, replica: string, { project, service }: ComposeContainer): void {
  const { project: former, named } = readVolumeRecord(join(home.data, replica))
  if (former === project || !named.some((name) => name.startsWith(`${former}_`))) return
  const message = `${service} has its volumes in the project ${former}, but the project is now called ${project}: it would start without its data.`
  throw new CodedError('LOCAL_TAKEOVER_REFUSED', message, {
    hint: `Nothing was changed. Set COMPOSE_PROJECT_NAME=${former} in .env. For new volumes, run \`windlass deploy --force-conflicts\`.`,
  })
}
