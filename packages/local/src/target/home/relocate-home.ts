import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { jsonIn } from '@windlass/interfaces/json-text'
import { digestOf } from '@windlass/target/canonical-json'
import { z } from 'zod'
import { manifestsOf } from '../../code/manifest.ts'
import { listFiles, readFileIfPresent, writeFileAtomic } from '../../files/atomic-file.ts'
import { giveUpClaim, readClaim } from '../../files/fenced-claim.ts'
import { isSameDirectory } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { claimBuilds } from '../../releases/build-location.ts'
import { followCarriedLinks, linkSharedPaths } from '../../releases/shared-paths.ts'
import { type DesiredReplica, readDesiredSets, revisionOf, writeDesiredSet } from '../../state/desired-set.ts'
import { keepFinishedAfterMove } from '../../state/finished-jobs.ts'
import { afterMove, inMovedHome, type Move, recordFormerRoot, withTexts } from '../../state/moves.ts'
import { listReleasePaths, readBuiltRelease, releaseRecordOf } from '../../state/release-directories.ts'
import { isStateFile } from '../../state/state-files.ts'
import { reclaimVolumes, recordedRoots } from '../../state/volumes.ts'

/**
 * Adapts a home that was copied or moved, because its wanted state and its history name files by absolute paths. Afterwards
 * it looks as if the project had always been here: a plan finds no change, no job runs again, and a rollback finds its code.
 *
 * Does nothing if the home has not moved. If it is interrupted, the next call continues.
 */
export function relocateHome(home: Home): void {
  claimBuilds(home)
  const [replica] = readDesiredSets(home).flatMap(({ applied, replicas }) => [...applied, ...replicas])
  const running = replica ? [dirname(dirname(replica.launch.dataDirectory))] : []
  const formerRoots = [...new Set([...running, ...recordedRoots(home)])].filter(
    (root) => root !== home.root && !isSameDirectory(root, home.root),
  )
  for (const from of formerRoots) {
    if (running.includes(from)) leaveProcesses(home, from)
    recordFormerRoot(home, from)
    followMove(home, { from, to: home.root })
  }
  if (formerRoots.length > 0) reclaimVolumes(home)
}

/** The processes in the status of a copy belong to the original and are left alone. */
function leaveProcesses(home: Home, formerRoot: string): void {
  if (existsSync(join(formerRoot, 'desired'))) deleteOwn(home.status, (path) => isStateFile(home, path))
  for (const directory of [home.supervisor, home.lease]) {
    const { number, text } = readClaim(directory)
    if (text !== '') giveUpClaim(directory, number)
  }
}

/** The releases are rewritten last, because the new digests are derived from their former content. */
function followMove(home: Home, move: Move): void {
  const releases = listFiles(home.records)
    .filter((name) => /^release-\d+\.json$/.test(name))
    .map((name) => join(home.records, name))
  const digests = new Map(releases.flatMap((path) => movedDigests(path, move)))
  const follow = (text: string) => digests.get(text) ?? afterMove(text, move)
  for (const name of listFiles(manifestsOf(home))) {
    // The code of a program without files of its own is stored under the digest of its resource.
    const movedName = name.split('.').map(follow).join('.')
    rewrite(join(manifestsOf(home), name), follow, join(manifestsOf(home), movedName))
  }
  rewrite(join(home.programs, 'latest.json'), follow)
  for (const path of listReleasePaths(home)) {
    rewrite(releaseRecordOf(path), follow)
    const built = readBuiltRelease(path)
    if (built === undefined) continue
    linkSharedPaths(built.directory, built.sources.rule)
    followCarriedLinks(built, follow)
  }
  const moved = (replica: DesiredReplica): DesiredReplica => {
    // The containers of a compose project keep their mounts until its files are read again.
    const launch = withTexts(
      replica.launch,
      replica.launch.container?.compose ? (text) => inMovedHome(text, move) : follow,
    )
    if (digestOf(launch) === digestOf(replica.launch)) return replica
    return { ...replica, launch, digest: follow(replica.digest), revision: revisionOf({ name: replica.name, launch }) }
  }
  for (const set of readDesiredSets(home)) {
    const replicas = set.replicas.map(moved)
    for (const replica of replicas) keepFinishedAfterMove(home, replica)
    const backup = set.backup && withTexts(set.backup, follow)
    writeDesiredSet(home, { ...set, digest: follow(set.digest), backup, applied: set.applied.map(moved), replicas })
  }
  for (const path of releases) rewrite(path, follow)
}

const bodySchema = z.looseObject({ replicas: z.array(z.looseObject({ compose: z.unknown().optional() })) })
const releaseSchema = z.object({
  rendered: z.object({ resources: z.array(z.object({ digest: z.string(), body: bodySchema })) }),
})

/** Returns the former and the new digest of each resource of a stored release that a move changes. */
function movedDigests(path: string, move: Move): readonly (readonly [string, string])[] {
  const resources = releaseSchema.safeParse(jsonAt(path)).data?.rendered.resources ?? []
  return resources.flatMap(({ digest, body }) => {
    const moved = withTexts(body, (text) => afterMove(text, move))
    const isCompose = body.replicas.some(({ compose }) => compose !== undefined)
    return isCompose || digestOf(moved) === digestOf(body) ? [] : [[digest, digestOf(moved)] as const]
  })
}

/** A damaged file counts as missing here. It is reported where it is read for its own sake. */
function jsonAt(path: string): unknown {
  return jsonIn(readFileIfPresent(path) ?? '')
}

function rewrite(path: string, follow: (text: string) => string, destination = path): void {
  const value = jsonAt(path)
  if (value !== undefined) writeFileAtomic(destination, JSON.stringify(withTexts(value, follow)), { durable: true })
}
