import { askRuntimeLater } from '../processes/container-runtime.ts'
import { ownContainers, ownerLabel, removeContainer } from '../processes/containers.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { revokePermit } from './start-permit.ts'

/*
 * The engine starts a stopped container without asking anyone. So while a compose service with `lastVote` does not run, its name
 * belongs to a container that cannot start. `docker start` fails on that one, and compose cannot create another with the name.
 */

const reservationLabel = 'windlass.reserves-name'
/** The engine names this missing program in its error. */
const entryPoint = '/use-windlass-start-which-checks-the-last-vote'

/** Replaces the ended container of a node by one that only holds its name and its volumes. The next start removes it. */
export async function reserveName({ launch, care }: DesiredReplica): Promise<void> {
  const { container, dataDirectory } = launch
  if (container?.compose === undefined || care.lastVote === undefined) return
  revokePermit(launch)
  const { runtime, name, owner, compose } = container
  const ask = (...words: readonly string[]) => askRuntimeLater(runtime, words)
  const labels = [`${ownerLabel}=${owner}`, `${reservationLabel}=${name}`]
  if ((await ask('ps', '--all', '--quiet', ...labels.map((label) => `--filter=label=${label}`))) !== '') return
  const [ended] = ownContainers(container)
  // Without a mount, the engine would create a volume for each path that the image declares.
  const paths = [
    ...compose.mounts.map(({ target }) => target),
    ...Object.keys(readVolumeRecord(dataDirectory).anonymous),
  ]
  const mounts = ended ? [`--volumes-from=${ended}`] : [...new Set(paths)].map((path) => `--tmpfs=${path}`)
  const settings = ['--network=none', `--entrypoint=${entryPoint}`, ...labels.map((label) => `--label=${label}`)]
  const id = await ask('create', ...settings, ...mounts, compose.imageId ?? compose.image)
  if (ended) await ask('rm', '--force', ended)
  if (id && (await ask('rename', id, name)) === undefined) removeContainer(container, 'for good')
}
