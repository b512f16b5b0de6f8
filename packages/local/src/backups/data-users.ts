import { constants, lstatSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import type { UseRequest } from '@windlass/target/volumes'
import { composeLabels, type EngineContainer, hasEnded, labelOf, listContainers } from '../compose/engine-containers.ts'
import { entriesOf, ifReadable, isInside, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { findContainerRuntime } from '../processes/container-runtime.ts'
import { ownerLabel } from '../processes/containers.ts'
import { containerOf } from '../state/container-records.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { isStopped } from '../state/stops.ts'
import { setOf } from './backup-context.ts'
import { dataMountsOf, directoryOfVolume } from './compose-mounts.ts'
import { presentPlaceOf } from './data-place.ts'

/** A running container or process that uses the data of a replica. */
export interface DataUser {
  readonly name: string
  /** What it uses, in words. */
  readonly place: string
  /** A `replacement` is a container that compose has started in the place of that very replica. */
  readonly kind: 'replica' | 'replacement' | 'container' | 'process'
  readonly mayWrite: boolean
  readonly remedy: string
}

interface ReplicaData {
  readonly replica: string
  readonly directories: readonly string[]
}

/** Finds what uses the data of a replica, whether Windlass has started it or not. */
export function findDataUsers(home: Home, { replica, directories }: ReplicaData): readonly DataUser[] {
  if (directories.length === 0) return []
  const data = { replica, directories: directories.map((directory) => realDirectory(directory)) }
  const containers = findContainers(home, data)
  // While a replica runs, its own processes have its files open.
  const isDesired = readDesiredSets(home).some(({ replicas }) => replicas.some(({ name }) => name === replica))
  return containers.length > 0 || (isDesired && !isStopped(home, replica)) ? containers : findWriters(data)
}

/** Throws `LOCAL_DATA_SHARED` if anything but the `stopping` replicas uses the data. It would keep using the replaced files. */
export function refuseOtherUsers(home: Home, data: ReplicaData & Pick<UseRequest, 'stopping'>): void {
  const user = findDataUsers(home, data).find(({ kind, name }) => kind !== 'replica' || !data.stopping.includes(name))
  if (user) throw dataInUse(user, 'and would keep the replaced files')
}

export function dataInUse({ name, place, remedy }: DataUser, consequence: string): CodedError {
  return new CodedError('LOCAL_DATA_SHARED', `${name} also uses ${place}, ${consequence}.`, { hint: remedy })
}

/** Works like {@link refuseOtherUsers}, for all the data that the backups of replicas hold. */
export function refuseDataInUse(home: Home, request: UseRequest): void {
  const { replicas, backup } = setOf(request).set
  for (const { name, compose } of replicas.filter((one) => request.replicas.some(({ name }) => name === one.name))) {
    // A volume may be lost. The exchange checks the others again.
    const places = ifReadable(() =>
      compose ? dataMountsOf(home, { name, compose }, backup?.paths) : [presentPlaceOf(join(home.data, name))],
    )
    const directories = places?.flatMap((place) => place?.directory ?? []) ?? []
    refuseOtherUsers(home, { replica: name, directories, stopping: request.stopping })
  }
}

function findContainers(home: Home, { replica, directories }: ReplicaData): readonly DataUser[] {
  const runtime =
    containerOf(join(home.data, replica))?.runtime ?? ifReadable(() => findContainerRuntime(`${replica} has data`))
  if (runtime === undefined) return []
  const running = listContainers(runtime, []).filter((container) => !hasEnded(container))
  return running.flatMap((container) => {
    const mount = container.Mounts?.find(({ Name: volume, Source: path }) => {
      const used = volume ? directoryOfVolume(runtime, volume) : path && realDirectory(path)
      return used && directories.some((directory) => isInside(used, directory))
    })
    if (mount === undefined) return []
    const place = mount.Name ? `the volume ${mount.Name}` : (mount.Source ?? '')
    return { ...identify(home, container, { replica, runtime }), place, mayWrite: mount.RW !== false }
  })
}

/** Tells the containers of Windlass from others. One of compose has the same name, but lacks the label of its owner. */
function identify(
  home: Home,
  container: EngineContainer,
  { replica, runtime }: { readonly replica: string; readonly runtime: string },
): Pick<DataUser, 'name' | 'kind' | 'remedy'> {
  const { Name: name } = container
  const stop = (command: string) => `Run \`${command}\`, repeat the command, and then start it again.`
  const namesake = readDesiredSets(home)
    .flatMap((set) => set.replicas)
    .find(({ launch }) => launch.container?.name === name)
  const owner = namesake && containerOf(namesake.launch.dataDirectory)?.owner
  if (namesake && (owner === undefined || labelOf(container, ownerLabel) === owner))
    return { name: namesake.name, kind: 'replica', remedy: stop(`windlass stop ${namesake.name}`) }
  if (namesake === undefined || labelOf(container, composeLabels.project) === undefined)
    return { name, kind: 'container', remedy: stop(`${runtime} stop ${name}`) }
  const remedy = 'Compose has replaced this container. Run `windlass up --detach`, and repeat the command.'
  return { name, kind: namesake.name === replica ? 'replacement' : 'container', remedy }
}

/** Finds the processes that have a file of the data open for writing, as far as Linux shows them to this user. */
function findWriters({ directories }: ReplicaData): readonly DataUser[] {
  const pids = entriesOf('/proc').flatMap(({ name }) => (/^\d+$/.test(name) ? name : []))
  return pids.flatMap((pid) => {
    const place = entriesOf(`/proc/${pid}/fd`)
      .flatMap(({ name }) => ifReadable(() => writtenFile(`/proc/${pid}/fd/${name}`)) ?? [])
      .find((path) => path.startsWith('/') && directories.some((directory) => isInside(path, directory)))
    const program = place && ifReadable(() => readFileSync(`/proc/${pid}/comm`, 'utf8').trim())
    if (!place || !program) return []
    const remedy = `Stop ${program}, and repeat the command.`
    return { name: `Process ${pid} (${program})`, place, kind: 'process', mayWrite: true, remedy } as const
  })
}

function writtenFile(descriptor: string): string | undefined {
  return lstatSync(descriptor).mode & constants.S_IWUSR ? readlinkSync(descriptor) : undefined
}
