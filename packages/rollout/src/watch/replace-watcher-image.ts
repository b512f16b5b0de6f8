import { componentsIn } from '@windlass/stack/stored-stack'
import { digestOf } from '@windlass/target/canonical-json'
import type { Rendered } from '@windlass/target/resource'
import { change } from '../change/change.ts'
import type { ChangeContext } from '../change/change-context.ts'
import { holdLocks } from '../change/hold-locks.ts'
import { outdatedWatcher } from '../change/outdated-watcher.ts'
import { readsNewReleases } from '../findings/subjects/watcher-findings.ts'
import { actionIntent } from '../intent/action-intent.ts'
import { appliedRendered } from '../intent/applied-rendered.ts'
import { withoutOperations } from '../plan/operation-graph.ts'
import type { ReleasePurpose } from '../plan/plan.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import { readHistory, writeRelease } from '../records/history.ts'
import { type Release, watcherIn } from '../records/release.ts'

/**
 * Gives the watcher of a cluster another image without making a release, which it could not read. The stored releases then get
 * that image too, so that no rollback brings a former one back.
 *
 * Throws `ROLLOUT_WATCHER_OUTDATED`, with the former image back in place, unless the watcher comes up in this version.
 */
export function replaceWatcherImage(changeContext: ChangeContext, name: string, image: string): Promise<void> {
  return holdLocks([changeContext], { what: `replace ${name}` }, async (hold) => {
    const context = { ...changeContext, hold }
    const stored = { records: context.target.records, signal: hold.lost }
    const { releases, nextNumber } = await readHistory(stored)
    const renewed = releases.map((release) => withWatcherImage(release, image))
    const observation = await context.target.observe({ isQuick: true, signal: context.signal })
    const apply = (history: readonly Release[], purpose: ReleasePurpose) =>
      change(context, applyOnly(name, appliedRendered({ releases: history, observation }), purpose))

    const { state } = await apply(renewed, { kind: 'deploy' })
    if (state === 'failed' || state === 'interrupted' || (await readsNewReleases(context, name)) === false) {
      await apply(releases, { kind: 'rollback', to: nextNumber - 1 })
      throw outdatedWatcher(name, `Check that the cluster can pull ${image}, and that this version has built it.`)
    }
    for (const release of renewed.filter((one) => !releases.includes(one)).toReversed())
      await writeRelease({ ...stored, release })
  })
}

/** Returns the action that applies the resources of one component. */
function applyOnly(name: string, rendered: Rendered, intent: ReleasePurpose) {
  return actionIntent({
    what: `replace ${name}`,
    plan({ observation }) {
      const all = planRelease({ rendered, observation, intent }).operations
      const operations = withoutOperations(all, ({ component, kind }) => component !== name || kind === 'remove')
      return { rendered, operations, warnings: [] }
    },
  })
}

function withWatcherImage(release: Release, image: string): Release {
  const name = watcherIn(release.description)
  const components = componentsIn(release.description)
  const watcher = components[name ?? '']
  if (name === undefined || watcher?.kind !== 'watcher' || watcher.image === image) return release
  const resources = release.rendered.resources.map((resource) => {
    const text = JSON.stringify(resource.body)
    if (resource.component !== name || !text.includes(`"${watcher.image}"`)) return resource
    const body: unknown = JSON.parse(text.replaceAll(`"${watcher.image}"`, `"${image}"`))
    return { ...resource, body, digest: digestOf(body) }
  })
  const description = release.description && {
    ...release.description,
    components: { ...components, [name]: { ...watcher, image } },
  }
  return { ...release, description, rendered: { ...release.rendered, resources } }
}
