import { z } from 'zod'

/** Facts about the deploy behind a release. Unknown fields are kept, so a new optional one needs no new format. */
export const detailsSchema = z.object({
  /** This version of Windlass has made the release. */
  windlass: z.object({ version: z.string(), commit: z.string().optional() }).optional(),
  /** When the deploy began. Its builds and the releases of its jobs come before this release. */
  startedAtMs: z.number().optional(),
  /** The release has only run the jobs of a first deploy, so it has never served the whole stack. */
  isFirstPart: z.literal(true).optional(),
  /** The variables of `.env` that had no effect. A deploy names each only once. */
  unusedVariables: z.array(z.string()).optional(),
  /** The Git commit that was checked out. `hasEdits` says that tracked files differed from it. */
  commit: z.object({ hash: z.string(), subject: z.string(), hasEdits: z.boolean() }).optional(),
})

export type ReleaseDetails = z.infer<typeof detailsSchema>
export type Commit = NonNullable<ReleaseDetails['commit']>

/** Returns `commit 4f2a91c`, or `commit 4f2a91c with edits`. */
export function commitText({ hash, hasEdits }: Commit): string {
  return `commit ${hash.slice(0, 7)}${hasEdits ? ' with edits' : ''}`
}
