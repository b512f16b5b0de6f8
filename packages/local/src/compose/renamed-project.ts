import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import type { Home } from '../files/home.ts'
import { readVolumeRecord } from './compose-volumes.ts'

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
