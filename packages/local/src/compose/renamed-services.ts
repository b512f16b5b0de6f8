import { join } from 'node:path'
import type { ComposeContainer } from '@windlass/contract/container-settings'
import { CodedError } from '@windlass/errors/coded-error'
import type { Home } from '../files/home.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { commonData } from './storage-conflicts.ts'

/**
 * Throws `LOCAL_TAKEOVER_REFUSED` if a new service has the data or the container name of one that the release drops. What is
 * dropped stops last, so both would run at once, and a validator would sign twice.
 */
export function refuseRenamed(running: readonly ComposeContainer[], wanted: readonly ComposeContainer[]): void {
  const dropped = servicesOnlyIn(running, wanted).filter(({ kind }) => kind !== 'job')
  for (const added of servicesOnlyIn(wanted, running))
    for (const former of dropped) {
      const shared = former.name === added.name ? `the container name ${added.name}` : commonData(former, added)
      if (shared === undefined) continue
      const message = `The new service ${added.service} would start while ${former.service} still runs, and both use ${shared}.`
      throw new CodedError('LOCAL_TAKEOVER_REFUSED', message, {
        hint: `Nothing was changed. Deploy without either first, or run \`windlass down\`; then add ${added.service}. Named volumes and directories stay.`,
      })
    }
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
