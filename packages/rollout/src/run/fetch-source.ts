import { CodedError } from '@windlass/errors/coded-error'
import type { Fetching } from '../plan/action-operation.ts'
import { lackingIn, openChoice } from '../store/lacking-directories.ts'
import { type Restore, restoredName, writeRestore } from '../store/restore-record.ts'
import { volumesOf } from './choose-backups.ts'
import { recordOf, type VolumeWork } from './volume-operations.ts'

/** Fills the new volume of a resync while its node keeps running, and asks about what the source lacks. */
export async function fetchSource(restore: Restore, work: VolumeWork, fetching: Fetching | undefined): Promise<void> {
  const { node: replica = '', files = { own: [], votes: [] }, source: stored, dataPath, toolImage } = restore
  const [volume] = restore.volumes
  const record = recordOf(work, 'restore')
  await writeRestore(record, restore)
  requireChoices(restore)
  if (restore.fetched || stored === undefined || volume === undefined) return

  const volumes = volumesOf(work.target)
  const request = { ...work, replica, files, dataPath, toolImage }
  const present = (await volumes.workOnData?.({ ...request, task: { kind: 'survey', files } }))?.survey
  if (fetching?.expectsVote && present?.hasVote === false)
    throw new CodedError(
      'ROLLOUT_CANNOT_RESYNC',
      `${replica} runs, but its data directory has no ${files.votes[0]?.replace(/^\//, '')}, so its home seems to be elsewhere.`,
      { hint: 'Nothing was changed. Move its home into $WINDLASS_DATA_DIR or its volume, or correct `lastVote`.' },
    )
  const source = stored.kind === 'archive' && fetching?.url ? { ...stored, url: fetching.url } : stored
  const claim = restoredName(volume.claim, restore.id)
  const { survey, sha256, restored, replaced } = await volumes.fillFrom({
    ...request,
    claim,
    source,
    upload: fetching?.upload,
  })
  const directories = [...(survey?.directories ?? [])]
  const refusal = present && stored.kind === 'archive' && misplacedArchive(directories, present.directories, stored)
  if (refusal) throw refusal
  const lacking = present && lackingIn(directories, present.directories)
  const choices = withOptionalDropped(restore.choices, lacking ?? [], fetching?.optionalDirectories ?? [])
  const leftFiles = present?.looseFiles?.filter((name) => !survey?.looseFiles?.includes(name))
  const fetched = { sha256, directories, lacking, leftFiles }
  await writeRestore(record, { ...restore, choices, fetched, volumes: [{ ...volume, restored, replaced }] })
  requireChoices({ ...restore, choices, fetched })
}

/** Drops each lacking directory that the node can do without, unless the user has made a choice for it. */
function withOptionalDropped(
  choices: Restore['choices'],
  lacking: readonly string[],
  optionalNames: readonly string[],
): Restore['choices'] {
  const { keep = [], drop = [] } = choices ?? {}
  const undecided = lacking.filter((path) => !keep.includes(path) && !drop.includes(path))
  const optional = undecided.filter((path) => optionalNames.includes(path.split('/').at(-1) ?? ''))
  return optional.length === 0 ? choices : { keep, drop: [...drop, ...optional] }
}

function requireChoices(restore: Restore): void {
  const question = openChoice(restore)
  if (question) throw question
}

interface Placement {
  readonly into?: string | undefined
  readonly stripComponents?: number | undefined
}

/** One directory of the same name may be a coincidence. */
const leastMatches = 2

/**
 * Returns a refusal if the directories of an unpacked archive match those of its node better at another depth. The node would
 * never read them, and could still pass its gates with its old data or with none.
 */
export function misplacedArchive(
  source: readonly string[],
  node: readonly string[],
  { into, stripComponents = 0 }: Placement,
): CodedError | undefined {
  const deeper = node.map((parent) => ({
    move: (path: string) => `${parent}/${path}`,
    flag: `--into ${parent}`,
  }))
  const higher = [1, 2].map((count) => ({
    move: (path: string) => path.split('/').slice(count).join('/'),
    flag: `--strip-components ${stripComponents + count}`,
  }))
  const unmatched = node.filter((path) => !source.includes(path))
  const [best] = [...deeper, ...higher]
    .map((shift) => ({ ...shift, matches: source.filter((path) => unmatched.includes(shift.move(path))) }))
    .toSorted((one, other) => other.matches.length - one.matches.length)
  const inPlace = node.length - unmatched.length
  if (best === undefined || best.matches.length < leastMatches || best.matches.length <= inPlace) return undefined
  const [example = ''] = best.matches
  const remedy = into ? 'without --into, or with another directory' : `with \`${best.flag}\``
  return new CodedError(
    'ROLLOUT_CANNOT_RESYNC',
    `The archive unpacks to ${example}, but the node has that as ${best.move(example)}, so it would not use the new data.`,
    {
      hint: `Nothing was changed. Run the command again ${remedy}. If the node's directory is only an old copy, move it out of its data instead.`,
    },
  )
}
