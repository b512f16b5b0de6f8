import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { isOlder, type Vote, voteIn } from '@windlass/data/vote'
import type { UnseenVote } from '@windlass/target/target'
import { z } from 'zod'
import { ifReadable } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { firstVersionSchema } from '../../files/json-document.ts'
import { defineFile } from '../../files/record-file.ts'
import { askRuntimeLater } from '../../processes/container-runtime.ts'
import { type DesiredReplica, type Launch, readDesiredSets } from '../../state/desired-set.ts'

/* The highest vote of each node with `lastVote`, kept outside its data. In a cluster, guard-last-vote.sh does the same. */

const voteSchema = z.object({ version: firstVersionSchema, height: z.number(), round: z.number(), step: z.number() })

const voteFile = defineFile({
  name: 'volumes/*.vote',
  schema: voteSchema,
  onDamage: 'refuse',
  loss: 'The highest vote of that node is unknown, so it does not start.',
  remedy: 'Make sure that the node has its newest vote file, and delete this record.',
})

const recordOf = (home: Home, replica: string) => voteFile.pathIn(home, replica)

/** Records the vote in the file of a replica, if it is the highest so far. Says so if it has gone back instead. */
export async function rememberVote(home: Home, { name, launch, care }: DesiredReplica): Promise<string | undefined> {
  const vote = care.lastVote === undefined ? undefined : await readVote(launch, care.lastVote)
  if (vote === undefined) return undefined
  const highest = voteFile.readIfIntact(recordOf(home, name))
  if (highest === undefined || isOlder(highest, vote)) voteFile.write(recordOf(home, name), { version: 1, ...vote })
  return highest && isOlder(vote, highest)
    ? `its last vote went back from ${inWords(highest)} to ${inWords(vote)}`
    : undefined
}

/** Says why a replica could vote twice if it started now. Its container, if it has one, must have been created. */
export async function whyVoteIsLost(home: Home, { name, launch, care }: DesiredReplica): Promise<string | undefined> {
  if (care.lastVote === undefined) return undefined
  const highest = voteFile.read(recordOf(home, name))
  if (highest === undefined || highest.height === 0) return undefined
  const vote = await readVote(launch, care.lastVote)
  if (vote !== undefined && !isOlder(vote, highest)) return undefined
  return [
    `It has voted at ${inWords(highest)}, but ${pathOf(launch, care.lastVote)} ${vote ? `is at ${inWords(vote)}` : 'is missing or unreadable'}, so it could vote twice.`,
    'Put its newest file back. If that is lost, make sure that the key runs nowhere else, wait until the chain has made new blocks,',
    `and write {"height":"HEIGHT","round":0,"step":0} to the file, with the chain's present height.`,
    `Only for a new chain or a new key, delete ${recordOf(home, name)}.`,
  ].join(' ')
}

/** A wrong path would protect nothing, so the replicas whose file is missing or was never seen are named. */
export function unseenVotes(home: Home): UnseenVote[] {
  return readDesiredSets(home)
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ name, launch, care: { lastVote } }) =>
      lastVote === undefined ||
      (voteFile.readIfIntact(recordOf(home, name)) && (launch.container || existsSync(pathOf(launch, lastVote))))
        ? []
        : { replica: name, path: pathOf(launch, lastVote) },
    )
}

/** Warns of a release without `lastVote` for a replica whose votes have been guarded. */
export function unguardedVoteWarnings(home: Home, replica: string): string[] {
  const { value: highest, damage } = voteFile.inspect(recordOf(home, replica))
  if (damage)
    return [
      `${replica} has voted before. Without \`lastVote\`, it can sign twice. ${recordOf(home, replica)} cannot be read.`,
    ]
  if (!highest?.height) return []
  const remedy = `Set it again, or delete ${recordOf(home, replica)} if the node no longer signs.`
  return [
    `${replica} has voted at ${inWords(highest)}. Without \`lastVote\`, it can start with an older vote and sign twice. ${remedy}`,
  ]
}

export function forgetVote(home: Home, replica: string): void {
  deleteOwn(recordOf(home, replica))
}

function pathOf({ container, dataDirectory }: Launch, file: string): string {
  return container ? posix.resolve('/', container.dataPath, file) : join(dataDirectory, file)
}

async function readVote(launch: Launch, file: string): Promise<Vote | undefined> {
  const { container } = launch
  const path = pathOf(launch, file)
  // `cp` needs no program in the image and no running container. It writes a tar archive, which has the text as it is.
  const text = container
    ? await askRuntimeLater(container.runtime, ['cp', `${container.name}:${path}`, '-'])
    : ifReadable(() => readFileSync(path, 'utf8'))
  return voteIn(text ?? '')
}

function inWords({ height, round, step }: Vote): string {
  return `height ${height} (round ${round}, step ${step})`
}
