import { existsSync } from 'node:fs'
import { describeError } from '@windlass/errors/describe-error'
import { consensusRulesSchema } from '@windlass/interfaces/consensus-rules'
import { pathClaims } from '@windlass/target/claim'
import { writtenAfterMove } from '../../code/former-homes.ts'
import { mountedAnonymous } from '../../compose/compose-volumes.ts'
import { reserveReplacements } from '../../compose/reserved-name.ts'
import { revokeUsedPermit } from '../../compose/start-permit.ts'
import type { Home } from '../../files/home.ts'
import { configOf } from '../../state/applied-sets.ts'
import { hasOlderBlocks } from '../../state/chain-head.ts'
import { containerOf, madeVolumeOf, sharedDirectoryOf } from '../../state/container-records.ts'
import { type DesiredReplica, type Launch, readDesiredSets } from '../../state/desired-set.ts'
import { type DataPlaces, findLostData, recordHeldData, rescueOf, vanishedHeadOf } from '../../state/held-data.ts'
import type { RunnerContext, StartObstacle } from '../runner-context.ts'
import { rememberVote, whyVoteIsLost } from './last-votes.ts'
import { recordTotalLoss } from './total-loss.ts'

/** A disk may be mounted, or a file be put back, at any time. */
const retryMs = 5_000

/** Records the data and the last vote of a replica, with which its next start is compared. Returns why it must stop. */
export async function rememberData({ home, log }: RunnerContext, replica: DesiredReplica): Promise<string | undefined> {
  try {
    await reserveReplacements(home, replica)
    await revokeUsedPermit(replica.launch)
    const danger = await rememberVote(home, replica)
    if (danger !== undefined) return danger
    // A job creates its data again.
    if (replica.care.restart.policy === 'always') recordHeldData(home, replica.name, placesOf(home, replica))
  } catch (error) {
    // A full disk must not keep a replica from being stopped.
    log('cannot record data', { replica: replica.name, error: describeError(error) })
  }
  return undefined
}

/** The places that a replica is about to use, that held its data, and that have vanished. */
export async function lostDataOf(home: Home, replica: DesiredReplica): Promise<string[]> {
  const lost = await findLostData(home, replica.name)
  if (lost.length === 0) return lost
  const { paths, volumes } = placesOf(home, replica)
  return lost.filter((place) => paths.includes(place) || volumes.includes(place))
}

/** Keeps a replica from starting empty after its data has vanished, and an engine from creating a path that must exist. */
export async function findMissingData(home: Home, replica: DesiredReplica): Promise<StartObstacle | undefined> {
  const { launch, care } = replica
  for (const mount of mountsOf(launch))
    if (mount.kind === 'path' && !mount.isCreated && !existsSync(mount.source))
      return obstacle('DataLost', `It mounts ${mount.source}, which does not exist. Mount its disk, or create it.`)
  const newer = writtenAfterMove(home, replica.name)
  if (newer !== undefined)
    return obstacle(
      'DataLost',
      `It wrote to ${newer} after its project was moved. It starts once you have moved those files to ${launch.dataDirectory}.`,
    )
  // The data directory of a replica with backups has a refusal of its own, which ends when it exists again.
  const vanished = await lostDataOf(home, replica)
  const hasLostChain = vanishedHeadOf(home, replica.name, launch.dataDirectory) !== undefined
  const lost = vanished.filter((place) => hasLostChain || !care.isBackedUp || place !== launch.dataDirectory)
  if (lost.length === 0 && vanished.length > 0) await recordEmptyStart(home, replica)
  if (lost.length === 0) return undefined
  const places = lost.join(', ')
  const deploy =
    hasLostChain && isDevelopmentChain(launch) ? '`windlass deploy`' : '`windlass deploy --accept-new-data`'
  const restore = hasLostChain && rescueOf(home, replica.name, launch.dataDirectory)?.restoreCommand
  if (restore)
    return obstacle(
      'DataLost',
      `Its chain in ${places} has vanished, but it has saved a copy. It starts after \`${restore}\`; ${deploy} starts it without that.`,
    )
  if (hasLostChain && hasOlderBlocks(launch.dataDirectory))
    return obstacle(
      'DataLost',
      `Its ledger in ${places} has lost its *.log file, with its newest blocks. It starts once that file is back; ${deploy} starts it with the older blocks.`,
    )
  const remedy = `It starts once the disk is mounted or the data is back; ${deploy} starts it empty.`
  return obstacle('DataLost', `Its ${hasLostChain ? 'chain' : 'data'} in ${places} has vanished. ${remedy}`)
}

function isDevelopmentChain(launch: Launch): boolean {
  return Boolean(consensusRulesSchema.safeParse(configOf(launch)['consensus']).data?.developmentAccounts)
}

async function recordEmptyStart(home: Home, { name }: DesiredReplica): Promise<void> {
  const set = readDesiredSets(home).find(({ replicas }) => replicas.some((one) => one.name === name))
  const owners = set?.replicas.map((one) => ({ name: one.name, paths: placesOf(home, one).paths })) ?? []
  if (set) await recordTotalLoss(home, set.id, owners)
}

/** Keeps a node from starting with an older vote than its highest. Rejects if its present vote cannot be recorded. */
export async function findLostVote(home: Home, replica: DesiredReplica): Promise<StartObstacle | undefined> {
  const detail = await whyVoteIsLost(home, replica)
  if (detail === undefined) await rememberVote(home, replica)
  return detail === undefined ? undefined : obstacle('VoteLost', detail)
}

function obstacle(reason: string, detail: string): StartObstacle {
  return { finding: { state: 'failed', reason, detail }, retryMs }
}

function mountsOf({ container }: Launch) {
  return container?.compose?.mounts ?? container?.mounts ?? []
}

export function placesOf(home: Home, { launch }: DesiredReplica): DataPlaces {
  const { container, dataDirectory } = launch
  if (container === undefined) return { paths: [dataDirectory], volumes: [] }
  const { runtime, compose } = container
  const written = mountsOf(launch).filter((mount) => mount.kind !== 'text' && !mount.options.includes('ro'))
  const paths = written
    .flatMap((mount) => (mount.kind === 'path' ? pathClaims(mount.source) : []))
    .map(({ name }) => name)
  const named = written.flatMap((mount) => (mount.kind === 'volume' ? (mount.name ?? []) : []))
  const volumes = compose
    ? [...named, ...mountedAnonymous(dataDirectory)]
    : [madeVolumeOf(dataDirectory), ...named.map((name) => containerOf(sharedDirectoryOf(home, name)))].flatMap(
        (volume) => volume?.name ?? [],
      )
  return { paths: paths.filter((path) => !isTemporary(home, path)), volumes, runtime }
}

/** A reboot empties these directories. A project that lies in one itself has nothing more lasting. */
function isTemporary(home: Home, path: string): boolean {
  return ['/tmp/', '/run/', '/var/run/'].some((start) => path.startsWith(start) && !home.root.startsWith(start))
}
