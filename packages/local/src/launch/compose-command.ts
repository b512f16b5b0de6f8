import { join } from 'node:path'
import type { ComposeContainer, JoinedNetwork, Mount } from '@windlass/contract/container-settings'
import { CodedError } from '@windlass/errors/coded-error'
import { anonymousVolumes } from '../compose/compose-volumes.ts'
import { composeLabels } from '../compose/engine-containers.ts'
import { overlaysOf } from '../compose/mounted-files.ts'
import { permitStart } from '../compose/start-permit.ts'
import { writeFileAtomic } from '../files/atomic-file.ts'
import { ensureInEngine } from '../processes/container-network.ts'
import { mountOptions, publishOptions } from '../processes/container-options.ts'
import { askRuntimeLater, type ContainerRuntime, commandRuntime } from '../processes/container-runtime.ts'
import { homeLabel, ownerLabel, removeContainer } from '../processes/containers.ts'
import { type Care, revisionOf } from '../state/desired-set.ts'
import { HiddenValues } from '../state/hidden-values.ts'
import { type ContainerStart, connectContainer } from './container-command.ts'
import type { EngineClient } from './launcher.ts'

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
  { lastVote }: Care,
): Promise<EngineClient> {
  const { home, container } = start
  const { runtime, name, owner = '', calls } = container
  const permit = lastVote === undefined ? [] : await permitStart(start.launch)
  const compose = { ...described, options: [...described.options, ...permit] }
  const isCalling = calls.length > 0 && compose.networks.length > 0
  const prepared = await prepareEngine(start, compose)
  if (lastVote !== undefined) requireMounted(lastVote, prepared.mounts)
  const gateway = isCalling ? (await connectContainer(container)).gateway : undefined
  const settings = revisionOf({ compose, mounts: prepared.mounts, gateway })
  const filters = [`label=${ownerLabel}=${owner}`, `label=${settingsLabel}=${settings}`].flatMap((one) => [
    '--filter',
    one,
  ])
  const attached = { entry: runtime, arguments: ['start', '--attach', name] }
  if (await askRuntimeLater(runtime, ['ps', '--all', '--quiet', ...filters])) return attached
  removeContainer(container, 'for good')
  const labels: Record<string, string> = { [ownerLabel]: owner, [homeLabel]: home.root, [settingsLabel]: settings }
  // Compose sees only containers with these labels. Without them, `docker compose stop` would succeed and stop nothing.
  if (runtime === 'docker')
    Object.assign(labels, { [composeLabels.hash]: 'windlass', [composeLabels.isOneOff]: 'False' })
  // `run` would close the input of a container that wants it open. The last vote is read from the created container.
  const mustCreate = compose.options.includes('--interactive=true') || lastVote !== undefined
  return (await createOrRun(start, compose, { ...prepared, gateway, labels, mustCreate })) ?? attached
}

/** A node with `lastVote` gets a new container at each start, so files outside its mounts do not last. */
function requireMounted(lastVote: string, mounts: readonly Mount[]): void {
  if (mounts.some(({ target }) => `${lastVote}/`.startsWith(target.replace(/\/?$/, '/')))) return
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
  readonly mustCreate: boolean
}

/** Returns the client that creates and runs a container, if one command can do both. Otherwise it creates the container. */
export async function createOrRun(
  { launch, container, inherited }: ContainerStart,
  compose: ComposeContainer,
  creation: Creation,
): Promise<EngineClient | undefined> {
  const { image, mounts, reveal, gateway } = creation
  const { runtime } = container
  const { name } = compose
  const { dataDirectory: directory } = launch
  const variables = Object.entries(compose.variables).map(([key, value]) => [key, reveal(value)] as const)
  const isOneLine = ([, value]: readonly [string, string]) => !/[\r\n]/.test(value) && value.length < mostLineLength
  const others = variables.filter((variable) => !isOneLine(variable))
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
  const [first, ...later] = compose.networks
  const joinsLater = later.length > 0 && !(await joinsSeveral(runtime))
  const [entryPoint = '', ...firstWords] = compose.entrypoint?.map(reveal) ?? []
  const words = [
    ...['--name', name, '--env-file', variablesFile, ...others.flatMap(([key]) => ['--env', key])],
    ...(first ? ['--network', first.name, ...endpointOptions(first, '--network-alias')] : []),
    ...(joinsLater ? [] : later.flatMap((network) => ['--network', networkRequest(network)])),
    ...(gateway ? ['--add-host', `host.docker.internal:${gateway}`] : []),
    ...publishOptions(compose.published),
    ...mountOptions(mounts, directory),
    ...compose.options.map(reveal),
    ...Object.entries(labels).map(([key, value]) => `--label=${key}=${value}`),
    // This timeout applies when the engine itself stops the container, as at a shutdown.
    `--stop-timeout=${Math.ceil(compose.stopGraceMs / 1_000)}`,
    // The supervisor runs the check itself: the engine's option takes only a command for a shell.
    '--no-healthcheck',
    ...(compose.entrypoint ? ['--entrypoint', entryPoint] : []),
    ...[image, ...firstWords, ...compose.command.map(reveal)],
  ]
  const environment = Object.fromEntries(others)
  if (!joinsLater && !creation.mustCreate)
    return { entry: runtime, arguments: ['run', ...words], variables: environment }
  await commandRuntime(runtime, ['create', ...words], { env: { ...inherited, ...environment } })
  for (const network of joinsLater ? later : [])
    await commandRuntime(runtime, ['network', 'connect', ...endpointOptions(network, '--alias'), network.name, name])
  return undefined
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

function endpointOptions({ aliases, address, address6 }: JoinedNetwork, aliasOption: string): string[] {
  return [
    ...aliases.flatMap((alias) => [aliasOption, alias]),
    ...(address === undefined ? [] : ['--ip', address]),
    ...(address6 === undefined ? [] : ['--ip6', address6]),
  ]
}

/** Docker starts a container in several networks from version 25 on. */
async function joinsSeveral(runtime: ContainerRuntime): Promise<boolean> {
  if (runtime !== 'docker') return false
  const versions = await askRuntimeLater(runtime, ['version', '--format', '{{.Client.Version}} {{.Server.Version}}'])
  return versions !== undefined && !versions.split(' ').some((version) => Number.parseInt(version, 10) < 25)
}

function networkRequest({ name, aliases, address, address6 }: JoinedNetwork): string {
  const addresses = [...(address ? [`ip=${address}`] : []), ...(address6 ? [`ip6=${address6}`] : [])]
  return [`name=${name}`, ...aliases.map((alias) => `alias=${alias}`), ...addresses].join(',')
}
