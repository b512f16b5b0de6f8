import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { type ComposeContainer, isInMount, type Mount } from '@windlass/interfaces/container-settings'
import { anonymousVolumes } from '../compose/compose-volumes.ts'
import { upToDateLabels } from '../compose/config-hashes.ts'
import { composeLabels } from '../compose/engine-containers.ts'
import { overlaysOf } from '../compose/mounted-files.ts'
import { bringBack } from '../compose/reserved-name.ts'
import { permitStart } from '../compose/start-permit.ts'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { ensureInEngine } from '../processes/container-network.ts'
import { askRuntimeLater, type ContainerRuntime } from '../processes/container-runtime.ts'
import { homeLabel, ownerLabel, removeContainer } from '../processes/containers.ts'
import { type Care, revisionOf } from '../state/desired-set.ts'
import { HiddenValues } from '../state/hidden-values.ts'
import { healthCheckOptions } from './engine-health-check.ts'
import {
  type ContainerSpec,
  type ContainerStart,
  connectContainer,
  createContainer,
  type EngineClient,
  runClient,
  startClient,
} from './launcher.ts'

const settingsLabel = 'windlass.settings'
/** A line of a file with variables ends at a line break, and may not be longer. */
const mostLineLength = 60_000

/**
 * Prepares a container of a compose project, and returns the client that runs it in the foreground. As under compose, an
 * unchanged container starts again with the files that it has written outside its volumes.
 */
export async function composeProgram(
  start: ContainerStart,
  described: ComposeContainer,
  { lastVote }: Pick<Care, 'lastVote'>,
): Promise<EngineClient> {
  const { home, container } = start
  const { runtime, owner = '' } = container
  const permit = lastVote === undefined ? [] : await permitStart(start.launch)
  const compose = { ...described, options: [...described.options, ...permit] }
  const prepared = await prepareEngine(start, compose)
  if (lastVote !== undefined) requireMounted(lastVote, prepared.mounts)
  const { gateway, settings, unchanged } = await compareSettings(start, compose, prepared.mounts)
  if (unchanged && !(await hasStaleMounts(runtime, unchanged))) {
    await bringBack(container, unchanged)
    return startClient(container)
  }
  removeContainer(container, 'for good')
  const labels: Record<string, string> = { [ownerLabel]: owner, [homeLabel]: home.root, [settingsLabel]: settings }
  // Compose sees only containers with these labels. Without them, `docker compose stop` would succeed and stop nothing.
  const seen = { [composeLabels.hash]: 'windlass', [composeLabels.isOneOff]: 'False' }
  if (runtime === 'docker') Object.assign(labels, seen, upToDateLabels(home, described))
  // `run` would close the input of a container that wants it open. The last vote is read from the created container.
  const mustCreate = compose.options.includes('--interactive=true') || lastVote !== undefined
  const healthCheck = await healthCheckOptions(runtime, compose, prepared)
  const spec = composeSpec(start, compose, { ...prepared, gateway, labels, healthCheck })
  const client = mustCreate ? undefined : await runClient(spec)
  if (client !== undefined) return client
  await createContainer(spec, start.inherited)
  return startClient(container)
}

/** Returns the ID of the container that a start would use again, if there is one. */
export async function unchangedContainer(
  start: ContainerStart,
  compose: ComposeContainer,
): Promise<string | undefined> {
  const { mounts } = await prepareEngine(start, compose)
  return (await compareSettings(start, compose, mounts)).unchanged
}

async function compareSettings({ container }: ContainerStart, compose: ComposeContainer, mounts: readonly Mount[]) {
  const { runtime, owner = '', calls } = container
  const isCalling = calls.length > 0 && compose.networks.length > 0
  const gateway = isCalling ? (await connectContainer(container)).gateway : undefined
  const settings = revisionOf({ compose, mounts, gateway })
  const filters = [`label=${ownerLabel}=${owner}`, `label=${settingsLabel}=${settings}`].flatMap((one) => [
    '--filter',
    one,
  ])
  return { gateway, settings, unchanged: await askRuntimeLater(runtime, ['ps', '--all', '--quiet', ...filters]) }
}

/** Whether the engine could not start a container because it remembers its volumes at a former data root. */
async function hasStaleMounts(runtime: ContainerRuntime, id: string): Promise<boolean> {
  const error = await askRuntimeLater(runtime, ['inspect', '--format={{.State.Error}}', id])
  return /error evaluating symlinks from mount source "[^"]*\/_data"/.test(error ?? '')
}

/** A node with `lastVote` gets a new container at each start, so files outside its mounts do not last. */
function requireMounted(lastVote: string, mounts: readonly Mount[]): void {
  if (mounts.some(({ target }) => isInMount(lastVote, target))) return
  throw new CodedError('LOCAL_REPLICA_NOT_STARTED', `Its \`lastVote\`, ${lastVote}, is in none of its volumes.`, {
    hint: 'Name the path of the file as the node sees it, and keep the data of the node in a volume.',
  })
}

/** Creates the volumes and networks of a container. Returns its image and its mounts as the engine knows them. */
export async function prepareEngine(
  { home, launch, container: { runtime } }: ContainerStart,
  compose: ComposeContainer,
) {
  const values = new HiddenValues(home)
  const reveal = (text: string) => values.reveal(text)
  const image = await referenceOf(runtime, compose)
  const mounts = await mountsOf({ runtime, directory: launch.dataDirectory, container: compose, image }, reveal)
  for (const { name, creation } of compose.networks) await ensureInEngine(runtime, 'network', name, creation)
  return { image, mounts, reveal }
}

interface Creation extends Awaited<ReturnType<typeof prepareEngine>> {
  readonly gateway: string | undefined
  readonly labels: Readonly<Record<string, string>>
  readonly healthCheck?: readonly string[] | undefined
}

/** Describes the container of a compose service for the launcher, and writes the file with its variables. */
export function composeSpec(
  { launch, container }: ContainerStart,
  compose: ComposeContainer,
  creation: Creation,
): ContainerSpec {
  const { image, mounts, reveal, gateway } = creation
  const { dataDirectory: directory } = launch
  const variables = Object.entries(compose.variables).map(([key, value]) => [key, reveal(value)] as const)
  const isOneLine = ([, value]: readonly [string, string]) => !/[\r\n]/.test(value) && value.length < mostLineLength
  const variablesFile = join(directory, 'variables')
  writeFileAtomic(
    variablesFile,
    variables
      .filter(isOneLine)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
    { durable: false },
  )
  const labels = {
    [composeLabels.project]: compose.project,
    [composeLabels.service]: compose.service,
    [composeLabels.number]: compose.number,
    ...creation.labels,
  }
  return {
    runtime: container.runtime,
    name: compose.name,
    image,
    entrypoint: compose.entrypoint?.map(reveal),
    arguments: compose.command.map(reveal),
    mounts,
    directory,
    published: compose.published,
    networks: compose.networks,
    passedVariables: Object.fromEntries(variables.filter((variable) => !isOneLine(variable))),
    options: [
      ...['--env-file', variablesFile],
      ...(gateway ? ['--add-host', `host.docker.internal:${gateway}`] : []),
      ...compose.options.map(reveal),
      ...Object.entries(labels).map(([key, value]) => `--label=${key}=${value}`),
      // This timeout applies when the engine itself stops the container, as at a shutdown.
      `--stop-timeout=${Math.ceil(compose.stopGraceMs / 1_000)}`,
      // Readiness never depends on this, because the supervisor runs the check itself.
      ...(creation.healthCheck ?? ['--no-healthcheck']),
    ],
  }
}

/** Returns the name of the image if the name still refers to the image of the release, and otherwise the image ID. */
async function referenceOf(runtime: ContainerRuntime, { image, imageId }: ComposeContainer): Promise<string> {
  if (imageId === undefined) return image
  const present = await askRuntimeLater(runtime, ['image', 'inspect', '--format', '{{.Id}}', image])
  return present?.endsWith(imageId) ? image : imageId
}

/** The mounts with their volumes made and named, and with stored files over those that are not of this release. */
async function mountsOf(
  options: Parameters<typeof anonymousVolumes>[0],
  reveal: (text: string) => string,
): Promise<readonly Mount[]> {
  const { runtime, directory, container } = options
  const anonymous = await anonymousVolumes(options)
  const mounts = new Map<string, Mount>()
  for (const [target, name] of Object.entries(anonymous))
    mounts.set(target, { kind: 'volume', target, name, options: [] })
  for (const mount of container.mounts) {
    if (mount.kind === 'volume' && mount.name)
      await ensureInEngine(runtime, 'volume', mount.name, mount.creation?.map(reveal))
    if (mount.kind === 'volume') mounts.set(mount.target, { ...mount, name: mount.name ?? anonymous[mount.target] })
    else mounts.set(mount.target, mount.kind === 'text' ? { ...mount, text: reveal(mount.text) } : mount)
  }
  for (const { source, target } of overlaysOf(directory, container.content)) {
    const below = container.mounts.findLast((mount) => `${target}/`.startsWith(`${mount.target}/`))
    const access = below?.kind === 'path' ? below.options.filter((option) => option === 'ro') : []
    mounts.set(target, { kind: 'path', source, target, options: [...access, 'z'], isCreated: false })
  }
  return [...mounts.values()]
}
