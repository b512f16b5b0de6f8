import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import type { CommandSecret } from '@windlass/interfaces/gate-spec'
import { loginSource, type WatcherConfig, withdrawalFile } from '@windlass/interfaces/watcher-config'
import { summarizedRecords, watcherRecords } from '@windlass/rollout/release-summary'
import type { WatchedPlace } from '@windlass/rollout/watcher-task'
import { referenceCaller } from '../target/call-reference.ts'
import { callRoute } from '../target/call-route.ts'
import { secretReader } from '../target/read-secret.ts'

/** Opens the target from inside. Loads only the code for that kind of target. */
export async function openPlace(config: WatcherConfig): Promise<WatchedPlace> {
  const place = await (config.cluster ? openNamespace(config.stack, config.cluster) : openHome(config))
  /** Commands find these secrets on their own machine; the watcher has a copy of each. */
  const own = <Source extends CommandSecret>(source: Source) => {
    const login =
      source.from === 'literal' ? undefined : config.logins.find((one) => one.source === loginSource(source))
    return login ? ({ from: 'file', path: login.secretFile } as const) : source
  }
  const [call, read] = [referenceCaller({}), secretReader({})]
  const target: WatchedPlace['target'] = {
    ...place.target,
    callReference: (address, ...rest) => call(typeof address === 'string' ? address : own(address), ...rest),
    readSecret: (source) => read(own(source)),
  }
  return { ...place, target }
}

async function openNamespace(stack: string, cluster: NonNullable<WatcherConfig['cluster']>): Promise<WatchedPlace> {
  const { openAsWatcher } = await import('@windlass/cluster/watcher-access')
  const { clusterDeadlines } = await import('../target/open-kubernetes.ts')
  const opened = await openAsWatcher({ ...cluster, stack, environment: process.env })
  const { target, backedUpAtMs, withVolumeSize } = opened
  const records = cluster.makesReleases
    ? summarizedRecords(target.records, target.shared)
    : watcherRecords(target.shared)
  const close = async () => opened[Symbol.dispose]()
  return {
    target: {
      ...target,
      records,
      routes: { ingressRoutes: target.ingressRoutes, callRoute },
      [Symbol.asyncDispose]: close,
    },
    deadlines: clusterDeadlines,
    backedUpAtMs,
    withVolumeSize,
    withdraw: (_, { name }, isWithdrawn, signal) => opened.withdrawPod(name, isWithdrawn, signal),
  }
}

/** The data directory of a replica is two levels below the home. */
async function openHome({ dataDir }: WatcherConfig): Promise<WatchedPlace> {
  const { openLocal } = await import('../target/open-local.ts')
  const home = dirname(dirname(dataDir))
  const target = openLocal({ home, directory: dirname(home), environment: process.env })
  return {
    target,
    deadlines: target.deadlines,
    backedUpAtMs: async (component) => target.backedUpAtMs(component),
    async withdraw(chain, { ordinal }, isWithdrawn) {
      const path = join(dataDir, withdrawalFile(chain, ordinal))
      if (isWithdrawn) await writeFile(path, '')
      else deleteOwn(path)
    },
  }
}
