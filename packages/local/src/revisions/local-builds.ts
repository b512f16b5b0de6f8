import { describeError } from '@windlass/errors/describe-error'
import type { Builds } from '@windlass/target/builds'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Resource } from '@windlass/target/resource'
import { ensureHome } from '../files/home.ts'
import { readAttempts, supersedeAttempts } from '../releases/build-attempts.ts'
import { buildRelease } from '../releases/build-release.ts'
import type { PlannedBuild } from '../releases/plan-build.ts'
import { pruneReleases } from '../releases/prune-releases.ts'
import { refuseClashes } from '../releases/refuse-clashes.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import { listReleasePaths, readBuiltRelease, recordBuiltRelease, releasePath } from '../state/release-directories.ts'
import { processSetOf } from '../state/render-desired.ts'
import { inheritedByBuilds } from './inherited-variables.ts'
import { withInterpreter } from './interpreter.ts'
import type { RevisionContext } from './revision.ts'

/** Manages the release directories of a home. `planned` returns the builds of the release that was prepared last. */
export function localBuilds(
  { home, revisions, environment, values }: RevisionContext & { readonly values: HiddenValues },
  planned: () => readonly PlannedBuild[],
): Builds {
  const pathOf = (resource: Resource) => releasePath(home, resource.id, processSetOf(resource).content)
  const buildOf = (resource: Resource) =>
    planned().find(({ id, content }) => id === resource.id && content === processSetOf(resource).content)
  return {
    missing: (resources) =>
      resources
        .filter((resource) => processSetOf(resource).prepare && !readBuiltRelease(pathOf(resource)))
        .map((resource) => ({ component: resource.component, canBuild: buildOf(resource) !== undefined })),

    attempts: () => readAttempts(home),

    async build({ resources, report, signal }) {
      supersedeAttempts(home)
      for (const build of resources.flatMap((resource) => buildOf(resource) ?? [])) {
        const { id, content, set, sources } = build
        const built = readBuiltRelease(releasePath(home, id, content))
        if (built) {
          // Another rule may select the same files today, but `status` needs it to find tomorrow's edits.
          if (canonicalJson(built.sources.rule) !== canonicalJson(sources.rule))
            recordBuiltRelease(built.path, sources, built.builtAtMs)
          continue
        }
        ensureHome(home)
        // The name of the directory depends on the key of the fingerprints, and must hold if a later build fails.
        revisions.store()
        const inherited = withInterpreter(inheritedByBuilds(environment), set, readDesiredSet(home, id))
        await buildRelease(build, { home, inherited, reveal: (text) => values.reveal(text), report, signal })
        await refuseClashes(home, build)
      }
    },

    async prune({ spared, report }) {
      if (listReleasePaths(home).length === 0) return
      try {
        await pruneReleases(home, (await spared()).map(pathOf))
      } catch (error) {
        report(`Old release directories stay until the next deploy: ${describeError(error).message}`)
      }
    },
  }
}
