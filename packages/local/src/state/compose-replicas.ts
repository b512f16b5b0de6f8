import { join } from 'node:path'
import { type ComposeContainer, commandProbeSchema } from '@windlass/interfaces/container-settings'
import type { ProcessReplica, ProcessSet } from '@windlass/target/process-set'
import type { Home } from '../files/home.ts'
import type { ContainerRuntime } from '../processes/container-runtime.ts'
import { containerOf, newContainerName } from './container-records.ts'
import { type Care, type DesiredReplica, revisionOf } from './desired-set.ts'

/** Without a health check, a program that fails on its configuration has this long to show it. */
const unprobedReadyMs = 5_000
/** Compose tries for ever, and some programs exit until another one answers. These restarts take about 16 s. */
const restartBudget = 6
const restartWindowMs = 300_000

/** A change of the build settings or the dependencies alone must not replace the container. */
export function launchedPartOf(compose: ComposeContainer): ComposeContainer {
  return { ...compose, build: undefined, pull: 'missing', needs: [] }
}

/** The wanted state of a container of a compose project. */
export function composeReplica(options: {
  readonly home: Home
  readonly digest: string
  readonly set: ProcessSet
  readonly replica: ProcessReplica
  readonly compose: ComposeContainer
  readonly runtime: ContainerRuntime
  readonly care: Pick<Care, 'probing' | 'maxLogBytes'>
}): DesiredReplica {
  const { home, digest, set, replica, compose, runtime, care } = options
  const { ordinal, name, ports } = replica
  const dataDirectory = join(home.data, name)
  const owner = containerOf(dataDirectory)?.owner ?? newContainerName(dataDirectory)
  const { ports: asked = {}, calls = [] } = set.container ?? {}
  const inside = compose.networks.length > 0 ? asked : {}
  const launch = {
    entry: compose.image,
    arguments: [],
    environment: {},
    ports,
    dataDirectory,
    container: {
      runtime,
      name: compose.name,
      owner,
      ports: inside,
      dataPath: '',
      calls,
      compose: launchedPartOf(compose),
    },
    secretFiles: {},
  }
  const command = commandProbeSchema.safeParse(compose.health).data
  const [port] = Object.keys(asked)
  const probes = command ? { command } : { ready: port === undefined ? undefined : { port, path: '' } }
  return {
    ordinal,
    name,
    digest,
    revision: revisionOf({ name, launch }),
    launch,
    care: {
      ...care,
      probes,
      probing: { ...care.probing, unprobedReadyMs, startingIntervalMs: 500 },
      restart: restartOf(compose, command === undefined && compose.published.length === 0),
      stopGraceMs: compose.stopGraceMs,
      lastVote: set.lastVote,
    },
  }
}

/**
 * Returns the restart policy of a compose container. Unless compose always restarts a service, the service may be meant
 * to exit: right after its start, or at any time if it has neither a health check nor a published port.
 */
function restartOf({ kind, restart, retries }: ComposeContainer, isUnasked: boolean): Care['restart'] {
  const budget = restart === 'no' ? 0 : (retries ?? restartBudget)
  if (kind === 'job') return { policy: 'on-failure', budget, windowMs: restartWindowMs }
  const mayEnd = isUnasked ? 'later' : 'at-once'
  return { policy: 'always', budget, windowMs: restartWindowMs, mayEnd: restart === 'always' ? undefined : mayEnd }
}
