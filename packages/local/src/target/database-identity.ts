import { readFileSync, readlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type DatabaseIdentity, identityCommand, parseIdentity } from '@windlass/target/database-identity'
import type { ProbedReplica } from '@windlass/target/target'
import { ifReadable, isInside, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import { childrenOf } from '../processes/process-identity.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { readSetStatus } from '../state/set-status.ts'

/** Identifies the data of the PostgreSQL in a replica. Outside a container, that needs the `/proc` of Linux. */
export async function readDatabaseIdentity(
  home: Home,
  { id, name }: ProbedReplica,
): Promise<DatabaseIdentity | undefined> {
  const container = readDesiredSet(home, id)?.replicas.find((one) => one.name === name)?.launch.container
  if (container)
    return parseIdentity((await askRuntimeLater(container.runtime, ['exec', container.name, ...identityCommand])) ?? '')
  const process = readSetStatus(home, id)?.replicas.find((one) => one.name === name)?.process
  const pids = process ? [process.pid] : []
  for (const pid of pids) {
    const identity = ifReadable(() => identityOfServer(home, pid))
    if (identity) return identity
    pids.push(...(ifReadable(() => childrenOf(pid)) ?? []))
  }
  return undefined
}

/** A server works in its data directory. Throws for any other process. */
function identityOfServer(home: Home, pid: number): DatabaseIdentity {
  const link = `/proc/${pid}/cwd`
  const directory = readlinkSync(link)
  const isTemporary = [tmpdir(), '/dev/shm'].some((place) => isInside(directory, place))
  return {
    id: readFileSync(join(link, 'global/pg_control')).toString('hex', 0, 8),
    majorVersion: readFileSync(join(link, 'PG_VERSION'), 'utf8').trim(),
    hasStorage: !isTemporary || isInside(directory, dirname(realDirectory(home.root))),
    directory,
  }
}
