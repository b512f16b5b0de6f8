import { chmodSync } from 'node:fs'
import { configFileVariable } from '@windlass/contract/process-environment'
import { dataDirectoryVariable } from '../files/home.ts'
import { type ContainerNetwork, networkOf } from '../processes/container-network.ts'
import { removeContainer } from '../processes/containers.ts'
import { forwardToLoopback } from '../processes/forward-ports.ts'
import { prepareVolume } from '../processes/volume-owner.ts'
import type { Launch } from '../state/desired-set.ts'

type LaunchedContainer = NonNullable<Launch['container']>

/** The engine keeps its own copy of the output, by default without a limit. */
const logOptions = ['--log-driver', 'json-file', '--log-opt', 'max-size=10m']

/** Lets a container reach the ports that it calls. */
export async function connectContainer({ runtime, calls }: LaunchedContainer): Promise<ContainerNetwork> {
  const network = await networkOf(runtime)
  if (network.gateway !== undefined) forwardToLoopback(network.gateway, calls)
  return network
}

/** Prepares a container, and returns the arguments that run it in the foreground, so that its client has its output and exit code. */
export async function containerArguments(launch: Launch, container: LaunchedContainer): Promise<readonly string[]> {
  const { name, ports, dataPath, command = [] } = container
  const { entry: image, arguments: words, environment, secretFiles, dataDirectory: directory } = launch
  const { options } = await connectContainer(container)
  const files = [environment[configFileVariable], ...Object.values(secretFiles)].filter((path) => path !== undefined)
  // The program may run as any user. No other user can enter the directories of these files.
  for (const file of files) chmodSync(file, 0o644)
  removeContainer(container)
  const user = container.user === undefined ? undefined : `${container.user}:${container.user}`
  const mountOptions = await prepareVolume({ container, image, dataPath, user, directory })
  const variables = { PYTHONUNBUFFERED: '1', ...environment, [dataDirectoryVariable]: dataPath }
  const [entryPoint, ...firstWords] = command
  return [
    ...['run', '--rm', '--name', name, ...options, ...logOptions, '--volume', `${name}:${dataPath}${mountOptions}`],
    // `z` lets containers read the file under SELinux.
    ...files.flatMap((file) => ['--volume', `${file}:${file}:ro,z`]),
    ...Object.entries(ports).flatMap(([port, inside]) => ['--publish', `127.0.0.1:${launch.ports[port]}:${inside}`]),
    ...Object.entries(variables).flatMap(([variable, value]) => ['--env', `${variable}=${value}`]),
    ...(user === undefined ? [] : ['--user', user]),
    ...(entryPoint === undefined ? [] : ['--entrypoint', entryPoint]),
    ...[image, ...firstWords, ...words],
  ]
}
