import { hostname } from 'node:os'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { LocalBackup } from '@windlass/target/local-backup'
import { type DataBreak, dataBreakSchema } from '@windlass/target/volumes'
import { z } from 'zod'

/*
 * A copy is a snapshot of restic with the name of its replica as its host, and these tags:
 *
 * | tag | meaning |
 * |---|---|
 * | `windlass-local`, `environment=`, `machine=` | whose it is; retention selects by these |
 * | `format=` | 1 for files, 2 for a dump |
 * | `origin=` | see {@link Origin} |
 * | `files=` | `in-use` or `at-rest`; without it, the files were not compared |
 * | `dump=` | the preset that wrote it, or `custom` |
 * | `follows=` | the last break in the data before it, as `KIND:TIME` or `KIND:TIME:TIME OF THE DATA` |
 */

const marks = ['incomplete', 'changed', 'unchanged'] as const

/** A mark is a tiny snapshot with the tag `MARK=ID`, which says something about the copy with that ID. */
export type Mark = (typeof marks)[number]

const snapshotSchema = z
  .object({
    id: z.string(),
    /** A snapshot gets a new ID when its tags change, and keeps the first one here. */
    original: z.string().optional(),
    time: z.string(),
    hostname: z.string(),
    tags: z.array(z.string()).nullish(),
    summary: z.object({ total_bytes_processed: z.number() }).optional(),
  })
  .transform(({ id, original = id, time, hostname, tags, summary }) => ({
    id,
    original,
    hostname,
    tags: tags ?? [],
    atMs: Date.parse(time),
    sizeBytes: summary?.total_bytes_processed,
  }))

export type Snapshot = z.infer<typeof snapshotSchema>

/** Parses the output of `restic snapshots --json`. The newest comes first. */
export function snapshotsIn(output: string): readonly Snapshot[] {
  return z
    .array(snapshotSchema)
    .parse(JSON.parse(output))
    .toSorted((a, b) => b.atMs - a.atMs)
}

export function tagValue({ tags }: Snapshot, name: string): string | undefined {
  return tags.find((tag) => tag.startsWith(`${name}=`))?.slice(name.length + 1)
}

/** Returns the ID of the copy that a snapshot marks, or `undefined` if it is no mark. */
export function markedId(snapshot: Snapshot): string | undefined {
  return marks.map((mark) => tagValue(snapshot, mark)).find((id) => id !== undefined)
}

export function ownTags({ environment }: LocalBackup): readonly string[] {
  return ['windlass-local', `environment=${environment}`, `machine=${hostname()}`]
}

const originSchema = z.object({
  /** The state directory of the project. */
  home: z.string(),
  directories: z.array(
    z.object({
      /** This is the path in the container of a compose service. It is empty for other components. */
      target: z.string(),
      /** The path of the directory inside the copy; omitted if the directory is the root of the copy. */
      path: z.string().optional(),
      ownership: z.object({ mode: z.int(), uid: z.int(), gid: z.int() }).optional(),
    }),
  ),
})

/** Metadata that restic does not record. */
export type Origin = z.infer<typeof originSchema>

export function originTagOf(origin: Origin): string {
  return `origin=${Buffer.from(JSON.stringify(origin)).toString('base64url')}`
}

export function originOf(snapshot: Snapshot): Origin | undefined {
  return originSchema.safeParse(jsonIn(Buffer.from(tagValue(snapshot, 'origin') ?? '', 'base64url').toString())).data
}

export function breakTagOf({ kind, atMs, dataMs }: DataBreak): string {
  return `follows=${kind}:${atMs}${dataMs === undefined ? '' : `:${dataMs}`}`
}

export function breakBefore(snapshot: Snapshot): DataBreak | undefined {
  const [kind, ...times] = tagValue(snapshot, 'follows')?.split(':') ?? []
  const [atMs, dataMs] = times.map(Number)
  return dataBreakSchema.safeParse({ claim: snapshot.hostname, kind, atMs, dataMs }).data
}
