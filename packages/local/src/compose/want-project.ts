import { mkdirSync } from 'node:fs'
import { CodedError } from '@windlass/errors/coded-error'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import type { Resource } from '@windlass/target/resource'
import { type CodeChange, codeChanges, manifestPath, readManifestAt } from '../code/manifest.ts'
import { ensureHome, type Home } from '../files/home.ts'
import { keepServiceImage } from '../processes/container-images.ts'
import type { ContainerRuntime } from '../processes/container-runtime.ts'
import { type DesiredReplica, readDesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { recordFinished } from '../state/finished-jobs.ts'
import { processSetOf } from '../state/render-desired.ts'
import { readSetStatuses } from '../state/set-status.ts'
import { recordVolumes } from './compose-volumes.ts'
import { prepareOverlays } from './mounted-files.ts'
import { recordedPredecessors, recordPredecessors, reinstate } from './predecessors.ts'
import { mountedVersion, type PreparedProjects } from './prepare-project.ts'
import { forgetReplacement, haveSameMounts } from './replacement-record.ts'
import type { Takeover } from './takeover.ts'

/** Records what the containers of a compose project need before they start: predecessors, volumes and mounted files. */
export async function wantProject(
  home: Home,
  { id }: Pick<Resource, 'id'>,
  replicas: readonly DesiredReplica[],
  takeover: Takeover | undefined,
): Promise<void> {
  const applied = readDesiredSet(home, id)?.applied ?? []
  for (const { name, revision, launch } of replicas) {
    const { container: { compose: container } = {}, dataDirectory } = launch
    if (container === undefined) continue
    if (launch.container) keepImage(home, launch.container.runtime, container)
    ensureHome(home)
    mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
    const found = takeover?.predecessors.get(name) ?? []
    const latest = found.toSorted((a, b) => (a.startedAt < b.startedAt ? -1 : 1)).at(-1)
    // A job that compose has run may set up the data, and destroy it in a second run. That run counts only for the revision
    // that takes it over.
    const isKnownRun = recordedPredecessors(dataDirectory).some(
      (known) => known.isDone && known.id === latest?.id && known.startedAt === latest.startedAt,
    )
    if (latest?.isDone && !isKnownRun) recordFinished(home, name, { id, revision, needs: [] })
    if (latest) recordPredecessors(dataDirectory, found)
    const before = applied.find((one) => one.name === name)?.launch.container?.compose
    if (latest || !haveSameMounts(container, before)) forgetReplacement(dataDirectory)
    // The others may be surplus instances, which have started later.
    const namesake = found.find((one) => one.isRunning && one.name === container.name)
    recordVolumes(dataDirectory, container, (namesake ?? latest)?.volumes ?? {})
    await prepareOverlays(home, { container, version: mountedVersion(name, container.content), dataDirectory })
  }
}

/** Lets unchanged replicas take over the containers that compose has started for them since they were applied. */
export async function wantTakeover(home: Home, id: string, takeover: Takeover | undefined): Promise<void> {
  const replicas = readDesiredSet(home, id)?.applied.filter(({ name }) => takeover?.predecessors.has(name)) ?? []
  await wantProject(home, { id }, replicas, takeover)
}

/** Throws `LOCAL_IMAGE_MISSING` if the image of a release is gone, before the container that runs is stopped for it. */
function keepImage(home: Home, runtime: ContainerRuntime, container: ComposeContainer): void {
  if (keepServiceImage(home, runtime, container)) return
  const { service, image, imageId = '' } = container
  throw new CodedError(
    'LOCAL_IMAGE_MISSING',
    `${runtime} no longer has the image ${imageId.slice(0, 12)} of ${service}.`,
    {
      hint: `${service} was left as it is. Pull that version of ${image} again, or name it in the compose file and deploy.`,
    },
  )
}

/** Starts those containers of compose again whose successors are no longer wanted. */
export function giveBack(home: Home, takeover: Takeover | undefined): readonly string[] {
  if (takeover === undefined) return []
  const statuses = readSetStatuses(home).flatMap(({ replicas }) => replicas)
  const present = new Set(
    [...readDesiredSets(home).flatMap(({ replicas }) => replicas), ...statuses].map(({ name }) => name),
  )
  const left = [...takeover.predecessors].flatMap(([replica, found]) => (present.has(replica) ? [] : found))
  return reinstate(takeover.runtime, left)
}

/** The mounted files in which a wanted resource differs from the one that runs. */
export function mountedChanges(
  home: Home,
  resource: Resource,
  prepared: PreparedProjects | undefined,
): readonly CodeChange[] {
  const manifestOf = (name: string, content: string | undefined) =>
    prepared?.mounted.find(({ version }) => content !== undefined && version.content === content)?.manifest ??
    readManifestAt(manifestPath(home, mountedVersion(name, content)))
  const changes = processSetOf(resource).replicas.flatMap(({ name, compose }) => {
    const running = compose && readDesiredSet(home, resource.id)?.applied.find((replica) => replica.name === name)
    const from = running && manifestOf(name, running.launch.container?.compose?.content)
    const to = running && manifestOf(name, compose?.content)
    return from && to ? codeChanges(from, to, () => false) : []
  })
  return [...new Map(changes.map((change) => [change.path, change])).values()]
}
