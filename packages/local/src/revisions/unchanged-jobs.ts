import type { Resource } from '@windlass/target/resource'
import { lastVersionOf } from '../code/applied-version.ts'
import { chosenBy } from '../code/list-code.ts'
import { rerunsJob } from '../code/listed-files.ts'
import { type CodeVersion, codeChanges, type Manifest, manifestPath, readManifestAt } from '../code/manifest.ts'
import { setNameOf } from '../files/home.ts'
import type { CodeOptions } from '../in-place/prepare-code.ts'
import { sourcesRefused } from '../releases/list-sources.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { hasCompletedRun } from '../state/finished-jobs.ts'
import { readBuiltRelease, releasePath, type Sources } from '../state/release-directories.ts'
import { processSetOf, withBody } from '../state/render-desired.ts'
import { hasOutputs, type ReviseOptions, withRevisions } from './revision.ts'

/* A job with `rerunOn` and without outputs keeps its revision while it has nothing to do. So it is not built, run or backed up for. */

/**
 * Returns the version in which such a job has completed, if only files outside `rerunOn` have changed since. `present` has the files
 * on disk.
 */
export function completedVersionOf(
  job: Resource,
  present: Manifest | Sources,
  options: ReviseOptions,
): CodeVersion | undefined {
  const { home, code } = options
  const listed = code.rerunOn?.[job.component]
  if (listed === undefined || hasOutputs(processSetOf(job))) return undefined
  const last = lastVersionOf(home, job.component, readDesiredSet(home, job.id))
  if (last === undefined || !hasCompletedRun(home, `${setNameOf(job.id)}-0`)) return undefined
  // The revision covers the command, the variables and the values of secrets.
  const [withLastCode] = withRevisions([withBody(job, { content: last.content })], options)
  if (withLastCode?.digest !== last.digest) return undefined
  const before = processSetOf(job).prepare
    ? readBuiltRelease(releasePath(home, job.id, last.content))?.sources
    : readManifestAt(manifestPath(home, last))
  const changes = before && codeChanges(before, present, () => false)
  return changes?.every(({ path }) => !rerunsJob(path, listed, present.rule.directory)) ? last : undefined
}

/**
 * Checks for entries of `rerunOn` that match no file, because a misspelt one would never run the job. Returns warnings for jobs with
 * outputs, and throws `LOCAL_SOURCES_REFUSED` for any other.
 */
export function checkRerunPaths(resources: readonly Resource[], { rerunOn, changing }: CodeOptions): readonly string[] {
  return resources.flatMap((resource) => {
    const { component } = resource
    const set = processSetOf(resource)
    const messages = (rerunOn?.[component] ?? [])
      .filter((entry) => !entry.startsWith('!') && chosenBy([entry], set.directory ?? '.').length === 0)
      .map((entry) => `No file in the directory of ${component} matches ${entry} under \`rerunOn\`.`)
    const isRefused =
      messages.length > 0 && !hasOutputs(set) && !set.container && changing?.includes(component) !== false
    if (!isRefused) return messages
    throw sourcesRefused(messages.join(' '), `Correct or remove the entry. It is relative to ${set.directory}.`)
  })
}
