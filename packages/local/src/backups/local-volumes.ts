import type { Rendered } from '@windlass/target/resource'
import type { LeaseLock, Target, Volumes } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { holdArguments } from '@windlass/target/volumes'
import { setNameOf } from '../files/home.ts'
import { forgetJobsNeeding } from '../state/finished-jobs.ts'
import { whyDataIsMissing } from '../state/missing-data.ts'
import { processSetOf } from '../state/render-desired.ts'
import { type BackupContext, backedUpSet } from './backup-context.ts'
import { listCopies } from './copies/copies.ts'
import { restic } from './copies/restic.ts'
import { refuseDataInUse } from './data-users.ts'
import { endDrill, startDrill } from './drill/start-drill.ts'
import { checkExchange, exchangeData } from './exchange-data.ts'
import { fillEmpty, fillFromCopy, fillFromSource } from './fill-data.ts'
import { workOnData } from './node-data.ts'
import { exportDump } from './read-dump.ts'
import { refuseMissingDisk } from './refusals.ts'
import { discardStaged, partsOf } from './staged-data.ts'
import { checkBackup, takeBackup } from './take-backup.ts'

function backedUpSets({ resources }: Rendered) {
  return resources.flatMap((resource) => {
    const { backup } = processSetOf(resource)
    return backup ? [{ component: resource.component, backup }] : []
  })
}

function withData({ resources }: Rendered): readonly BackedUpComponent[] {
  return resources.map((resource) => {
    const { backup, replicas } = processSetOf(resource)
    return {
      component: resource.component,
      resource: resource.id,
      places: backup ? ['copy'] : [],
      replicas: replicas.map(({ ordinal, name }) => ({ ordinal, name, claim: name })),
      stopsReplicas: backup?.method === 'stop',
    }
  })
}

/** The data directories of a home as volumes, with copies that restic makes. There is no second cluster, and no Secret. */
export function localVolumes(context: BackupContext, drillLock: LeaseLock, target: () => Target): Volumes {
  const { home } = context
  return {
    drillLock,
    nowMs: Date.now,

    withData,
    backedUp: (rendered) => withData(rendered).filter(({ places }) => places.length > 0),

    withAddedBackups: (running, next) => ({
      ...running,
      resources: running.resources.map((resource) => {
        const set = processSetOf(resource)
        const later = next.resources.find((one) => one.id === resource.id && processSetOf(one).backup)
        const backup = later && processSetOf(later).backup
        return backup && !set.backup ? { ...resource, body: { ...set, backup } } : resource
      }),
    }),

    preparation: () => [],

    changedAccess(running, next) {
      const before = new Map(
        backedUpSets(running).map(({ component, backup }) => [component, JSON.stringify(backup.values)]),
      )
      const hasChanged = (component: string, values: unknown) =>
        before.has(component) && before.get(component) !== JSON.stringify(values)
      return backedUpSets(next).flatMap(({ component, backup }) =>
        hasChanged(component, backup.values) ? component : [],
      )
    },

    listsWithoutPod: true,
    async listBackups(request) {
      const { formerName, from } = request
      const { resource, repository, backup } = backedUpSet(context, request)
      if (from === 'copy') refuseMissingDisk(context.home, repository)
      const copies = from === 'copy' ? await listCopies(repository, backup, request) : []
      if (formerName === undefined) return copies
      return copies.map((copy) => ({
        ...copy,
        formerName,
        claim: `${setNameOf(resource.id)}${copy.claim.slice(formerName.length)}`,
      }))
    },

    checkBackup: (request) => checkBackup(context, request),
    whyDataIsMissing: (id) => whyDataIsMissing(home, id),

    async tryAccess(request) {
      const { repository, backup } = backedUpSet(context, request)
      await listCopies(repository, backup, request)
    },

    async setHeld(request) {
      const { repository, backup } = backedUpSet(context, request)
      if (backup.keep !== undefined) await restic(repository, holdArguments(request), request)
    },

    takeBackup: (request) => takeBackup(context, request),
    fill: (request) => fillFromCopy(context, request),
    exportDump: (request) => exportDump(context, request),
    fillFrom: (request) => fillFromSource(context, request),
    fillEmpty: (request) => fillEmpty(context, request),
    workOnData: (request) => workOnData(home, request),
    pathsOf: (volume) => partsOf(home, volume).flatMap(({ path }) => path ?? []),
    isDeleted: async ({ volume }) => partsOf(home, volume).some(({ path }) => path === undefined),
    discard: ({ claim }) => discardStaged(home, claim),
    forgetJobs: ({ needing, except }) => forgetJobsNeeding(home, needing, except),
    refuseDataInUse: async (request) => refuseDataInUse(home, request),
    checkExchange: async (request) => checkExchange(home, request),
    exchange: (request) => exchangeData(context, request, target()),
    startDrill: (request) => startDrill(context, target(), request),
    endDrill: async () => endDrill(context),
    publishDrill: async () => undefined,
    markActive: async () => undefined,
    markedActive: async () => undefined,
    createPassword: async () => false,
  }
}
