import { mayFail } from '@windlass/errors/may-fail'
import type { Observation } from '@windlass/target/observation'
import { readHistory, releaseAt } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { Migrations } from '../../run/migrations.ts'
import { readRestore } from '../../store/restore-record.ts'
import type { TargetContext } from '../../store/target-context.ts'

/**
 * A program also migrates when it gets the backup of an earlier one. Returns the migrations of the components that were restored
 * under the release `running` and are not ready, or undefined if there are none.
 */
export async function restoredMigrations(
  { target: { records, volumes }, signal }: TargetContext,
  running: Release | undefined,
  observation: Observation,
): Promise<Migrations | undefined> {
  const unready = observation.resources.filter(({ readiness }) => readiness.state !== 'ready').map(({ id }) => id)
  if (running === undefined || volumes === undefined || unready.length === 0) return undefined
  const resources = []
  for (const { component, resource } of volumes.backedUp(running.rendered)) {
    if (!unready.includes(resource)) continue
    // A record that cannot be read must not block a recovery.
    const restore = await readRestore({ records, purpose: 'restore', component, signal }).catch(mayFail())
    if (restore === undefined || restore.startedAtMs < running.createdAtMs) continue
    const backedUpAtMs = Math.min(...restore.volumes.map(({ atMs }) => atMs))
    const { releases } = await readHistory({ records, signal })
    const writer = releaseAt(releases, backedUpAtMs)
    resources.push(...(writer?.rendered.resources.filter(({ id }) => id === resource) ?? []))
  }
  if (resources.length === 0) return undefined
  const restored = new Set(resources.map(({ id }) => id))
  resources.push(...running.rendered.resources.filter(({ id }) => !restored.has(id)))
  return new Migrations(running, { description: undefined, rendered: { resources, workloads: [] } }, observation)
}
