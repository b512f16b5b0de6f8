import { CodedError } from '@windlass/errors/coded-error'
import type { Rendered } from '@windlass/target/resource'
import type { LeaseLock, Volumes } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { SimulatedBody } from './simulated-body.ts'
import type { SimulatedWorld } from './simulated-world.ts'

/** Runs one step of the target, which takes time, may fail, and at which its command may be killed. */
type Step = <Result>(method: string, signal: AbortSignal, effect: () => Result) => Promise<Result>

/** Operations on the storage of a world, in the same steps as on a cluster. */
export function simulatedVolumes(world: SimulatedWorld, step: Step, drillLock: LeaseLock): Volumes {
  const { storage, clock } = world
  const chosen = (rendered: Rendered, name: string) =>
    backedUpOf(rendered).filter(({ component }) => component === name)
  const backupsIn = (from: string) => (from === 'copy' ? storage.destination.reach().copies : storage.snapshots)
  return {
    drillLock,
    nowMs: () => clock.nowMs(),
    backedUp: backedUpOf,
    withData: backedUpOf,
    preparation: () => [],
    changedAccess: () => [],
    tryAccess: ({ signal }) => step('tryAccess', signal, () => void storage.destination.reach()),
    listBackups: ({ component, from, signal }) =>
      step('listBackups', signal, () =>
        backupsIn(from)
          .filter(({ claim }) => claim.startsWith(`data-${component}-`))
          .map(({ rows: _, ...backup }) => backup)
          .toReversed(),
      ),
    async takeBackup({ rendered, component, isQuick, signal }) {
      for (const { claim } of chosen(rendered, component).flatMap(({ replicas }) => replicas)) {
        const taken = { claim, id: `${claim}-${clock.nowMs()}`, atMs: clock.nowMs(), rows: storage.rowsOf(claim) }
        await step('snapshot', signal, () => storage.snapshots.push({ ...taken, from: 'snapshot' }))
        if (!isQuick) await step('copy', signal, () => backupsIn('copy').push({ ...taken, from: 'copy' }))
      }
    },
    fill: ({ backup, claim, signal }) =>
      step('fill', signal, () => {
        const restored = storage.volumeOf(claim)
        const rows = backupsIn(backup.from).find(({ id }) => id === backup.id)?.rows
        if (rows === undefined)
          throw new CodedError('CLUSTER_BACKUP_POD_FAILED', 'The backup is damaged.', { hint: 'Choose another.' })
        storage.volumes.set(restored, rows)
        return { restored, replaced: storage.claims.get(backup.claim) }
      }),
    fillFrom: ({ source, replica, claim, signal }) =>
      step('fill', signal, () => {
        const restored = storage.volumeOf(claim)
        storage.volumes.set(restored, source.kind === 'sibling' ? storage.rowsOf(source.claim) : [])
        return { restored, replaced: storage.claims.get(`data-${replica}`) }
      }),
    fillEmpty: ({ replica, claim, signal }) =>
      step('fill', signal, () => {
        const restored = storage.volumeOf(claim)
        storage.volumes.set(restored, [])
        return { restored, replaced: storage.claims.get(`data-${replica}`) }
      }),
    isDeleted: ({ volume, signal }) => step('isDeleted', signal, () => !storage.volumes.has(volume)),
    discard: ({ claim, signal }) =>
      step('discard', signal, () => {
        storage.volumes.delete(storage.claims.get(claim) ?? '')
        storage.claims.delete(claim)
      }),
    async exchange({ rendered, component, bindings, restarted, signal }) {
      const set = rendered.resources.find(({ id }) => id === chosen(rendered, component)[0]?.resource)
      if (set && restarted.length > 0) await step('stop', signal, () => world.stopReplicas(set.id, restarted))
      for (const { claim, volume } of bindings)
        await step('release', signal, () => {
          for (const [name, held] of storage.claims) if (name === claim || held === volume) storage.claims.delete(name)
        })
      for (const { claim, volume } of bindings) await step('bind', signal, () => storage.claims.set(claim, volume))
      if (set && restarted.length > 0) await step('start', signal, () => world.apply(set, 'hold'))
      return []
    },
    startDrill: ({ volume, signal }) => step('startDrill', signal, () => `${storage.volumes.get(volume)?.length} rows`),
    endDrill: ({ signal }) => step('endDrill', signal, () => undefined),
    publishDrill: ({ signal }) => step('publishDrill', signal, () => undefined),
    markActive: ({ cluster, signal }) =>
      step('markActive', signal, () => {
        storage.destination.reach().mark = cluster
      }),
    markedActive: ({ signal }) => step('markedActive', signal, () => storage.destination.reach().mark),
    createPassword: ({ signal }) => step('createPassword', signal, () => true),
  }
}

function backedUpOf({ resources, workloads }: Rendered): readonly BackedUpComponent[] {
  const hasBackups = (id: string) => resources.some((one) => one.id === id && (one.body as SimulatedBody).hasBackups)
  return workloads
    .filter(({ resource }) => hasBackups(resource))
    .map(({ component, resource, replicas }) => ({
      component,
      resource,
      places: ['snapshot', 'copy'],
      replicas: Array.from({ length: replicas }, (_, ordinal) => {
        const name = `${component}-${ordinal}`
        return { ordinal, name, claim: `data-${name}` }
      }),
    }))
}
