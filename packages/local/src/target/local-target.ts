import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { NodeSnapshots } from '../backups/backup-context.ts'
import { localVolumes } from '../backups/local-volumes.ts'
import { findKeys, findVoters } from '../code/find-keys.ts'
import { originalOf } from '../code/former-homes.ts'
import { secondInstances } from '../compose/compose-notes.ts'
import { leavePlaceholders, remainsOfProjects, removeEnded } from '../compose/leave-project.ts'
import { describeTakeover } from '../compose/takeover.ts'
import { giveBack, wantProject, wantTakeover } from '../compose/want-project.ts'
import { hashFile, ifReadable } from '../files/file-facts.ts'
import { protectFromGitClean } from '../files/git-protection.ts'
import { homeAt, setNameOf, shortPath } from '../files/home.ts'
import { keptLogs, readLogs } from '../logs/read-logs.ts'
import { removeStackNetwork } from '../processes/container-network.ts'
import { findContainerRuntime } from '../processes/container-runtime.ts'
import { findSigners } from '../processes/stray-processes.ts'
import { findSecretKeys } from '../revisions/find-secret-keys.ts'
import { inheritedFrom } from '../revisions/inherited-variables.ts'
import { withInterpreter } from '../revisions/interpreter.ts'
import { localBuilds } from '../revisions/local-builds.ts'
import { findMissingPrograms } from '../revisions/missing-programs.ts'
import {
  adviceOn,
  findDamagedCode,
  type PreparedRelease,
  prepareRelease,
  recordApplied,
  storeRelease,
} from '../revisions/prepared-release.ts'
import { findRerunCauses, isCompletedVersion } from '../revisions/rerun-causes.ts'
import { differOnlyInPrograms, withValuesOf } from '../revisions/revision.ts'
import {
  findSecretVariable,
  recordAppliedSecrets,
  type SecretFiles,
  withSecretFiles,
} from '../revisions/secret-variables.ts'
import { untrackedRemarks } from '../revisions/untracked-files.ts'
import { checkNeeds } from '../server/check-needs.ts'
import { serverFacts } from '../server/server-facts.ts'
import { hasCurrentUnit, installUnit } from '../server/systemd-unit.ts'
import { appliedSets } from '../state/applied-sets.ts'
import { backedUpAtMs } from '../state/backup-times.ts'
import { recordBootCheck, takeOverBootCheck } from '../state/boot-check-record.ts'
import { type DesiredSet, defaultProbing, type Probing, readDesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { overrideCompletion } from '../state/finished-jobs.ts'
import { HiddenValues } from '../state/hidden-values.ts'
import { readOutputs, restoreOutputs } from '../state/job-outputs.ts'
import { forgetLostSetups } from '../state/lost-setups.ts'
import { allowEmptyStart } from '../state/missing-data.ts'
import { processSetOf } from '../state/render-desired.ts'
import { RevisionRecord } from '../state/revision-record.ts'
import type { SetStatus } from '../state/set-status.ts'
import type { Supervisor } from '../state/supervisor-claim.ts'
import { forgetSet, wantApplied, wantEntry, wantRemoved } from '../state/want.ts'
import { unseenVotes } from '../supervisor/guards/last-votes.ts'
import { callProcess } from './call-process.ts'
import { commandIn } from './command-in.ts'
import { hasDamagedOutputs } from './damaged-outputs.ts'
import { readDatabaseIdentity } from './database-identity.ts'
import { evidenceOf } from './evidence.ts'
import { createFileRecords } from './file-records.ts'
import { repairHome } from './home/damaged-files.ts'
import { deleteVolumes } from './home/delete-volumes.ts'
import { killHome } from './home/kill-home.ts'
import { relocateHome } from './home/relocate-home.ts'
import { removeHome } from './home/remove-home.ts'
import { CpuMeter, surveyHome } from './home/survey-home.ts'
import { inspectData } from './inspect-data.ts'
import { createLeaseLock } from './lease-lock.ts'
import type { LocalOperations } from './local-operations.ts'
import { acceptLossesOfApplied, findLostSetups, findMissedData, findRepeatedSetups, voteWarnings } from './lost-data.ts'
import { runNodeTask } from './node-task.ts'
import { forgottenProcessNotes, notesOf } from './notes.ts'
import { observeHome, watchHome } from './observe.ts'
import { createOneOff } from './one-off.ts'
import { probeReplica } from './probe-replica.ts'
import { reloadIngress } from './reload-ingress.ts'
import { replaceReplica } from './replace-replica.ts'
import { replicasToApply, secretsToApply } from './replicas-to-apply.ts'
import { replicasToLoad } from './replicas-to-load.ts'
import { isScheduled, runScheduledJob } from './run-scheduled-job.ts'
import { refuseUnknownPredecessor, refuseUnsafeSlotChange, stoppedSpareOf } from './side-by-side-rules.ts'
import { startReplicas, stopReplicas } from './stop-replicas.ts'
import { createSupervision } from './supervision.ts'

export interface LocalTargetOptions {
  /** Directory of the release; created on the first write. */
  readonly home: string
  /** Name of the home in the target's description; its path if omitted. */
  readonly name?: string | undefined
  /** Absolute path of the file that runs a program of a process set. Throws for a program that does not exist. */
  readonly resolveProgram: (program: string) => string
  /** The command's environment variables: the source of secrets and of the variables that every program needs. */
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Reads the files with the secrets that `environment` lacks. */
  readonly readSecretFiles?: () => SecretFiles
  /** Absolute path of the program that asks the chain about a validator key before each start. */
  readonly bootCheckEntry?: () => string
  readonly probing?: Partial<Probing>
  /** Size above which the log of a run is rotated. */
  readonly maxLogBytes?: number
  readonly nodeSnapshots?: NodeSnapshots
}

export interface LocalTarget extends Target, LocalOperations, AsyncDisposable {
  /** Stops a replica and starts it again, as it is. */
  readonly restartReplica: Target['replaceReplica']
}

const defaultMaxLogBytes = 10 * 1024 * 1024

/**
 * Runs resources whose body is a `ProcessSet` as processes on this host, under a separate supervisor that outlives the
 * command.
 */
export function createLocalTarget(options: LocalTargetOptions): LocalTarget {
  const { resolveProgram, environment, nodeSnapshots, readSecretFiles, maxLogBytes = defaultMaxLogBytes } = options
  const probing = { ...defaultProbing, ...options.probing }
  const home = homeAt(options.home)
  relocateHome(home)
  protectFromGitClean(home)
  const inherited = inheritedFrom(environment)
  const supervision = createSupervision(home, inherited)
  const cpu = new CpuMeter()
  const closed = new AbortController()
  const orClosed = (signal: AbortSignal) => AbortSignal.any([signal, closed.signal])

  const values = new HiddenValues(home)
  const revisionContext = { home, revisions: new RevisionRecord(home), environment, readSecretFiles }
  let prepared: PreparedRelease | undefined
  let workloads: Rendered['workloads'] = []
  let hasInstalledUnit = false
  let takenOver: Promise<void> | undefined

  const supervise = async (signal: AbortSignal) => {
    for (const { id } of readDesiredSets(home).filter((set) => set.replicas.length > 0)) {
      const reached = (status: SetStatus, supervisor?: Supervisor) =>
        status.supervisor === supervisor?.number && status.replicas.every((one) => one.readiness.reason !== 'Adopted')
      await supervision.until(id, reached, orClosed(signal))
    }
  }

  /** Comes before the first change: stores the prepared code, and replaces a supervisor of an earlier version. */
  const takeOver = (signal: AbortSignal) => {
    const run = async () => {
      values.store()
      revisionContext.revisions.store()
      if (prepared) await storeRelease(home, prepared)
      recordBootCheck(home, workloads, options)
      if (await supervision.endOutdated(orClosed(signal))) await supervise(signal)
    }
    takenOver ??= run().catch((error: unknown) => {
      takenOver = undefined
      throw error
    })
    return takenOver
  }

  const replace = async (
    { id, ordinal, acceptsNewData, signal }: Parameters<Target['replaceReplica']>[0],
    how: { restart: boolean },
  ) => {
    await takeOver(signal)
    if (acceptsNewData) await allowEmptyStart(home, id)
    await wantTakeover(home, id, prepared?.projects.takeover)
    await supervision.until(id, await replaceReplica(home, { id, ordinal }, how), orClosed(signal))
  }

  const until = async (id: string, reached: (status: SetStatus) => boolean, signal: AbortSignal) => {
    await takeOver(signal)
    await supervision.until(id, reached, orClosed(signal))
  }

  const loadable = replicasToLoad({ ...revisionContext, resolveProgram, probing, maxLogBytes }, takeOver)
  const drillLock = createLeaseLock({ ...home, lease: join(home.lease, 'drill') }, Date.now)
  const target: LocalTarget = {
    volumes: localVolumes({ home, values, inherited, nodeSnapshots, until, loadable }, drillLock, () => target),
    builds: localBuilds({ ...revisionContext, values }, () => prepared?.builds ?? []),
    description: `local (${options.name ?? shortPath(home)})`,
    records: createFileRecords(home, () => takeOverBootCheck(home, options)),
    lock: createLeaseLock(home, Date.now, () => repairHome(revisionContext)),

    keys: {
      findKeys,
      findVoters: (claim) => findVoters(home, claim),
      secondInstances: () => ifReadable(() => secondInstances(home)),
      guardsStarts: options.bootCheckEntry !== undefined,
    },
    programs: {
      missingPrograms: (resource, clients) =>
        findMissingPrograms(resource, { home, path: inherited['PATH'], code: prepared?.codeOptions, clients }),
      damagedCode: (resource) => findDamagedCode(home, resource),
      differOnlyInPrograms,
    },
    jobRuns: {
      rerunCauses: async (id, versions) => prepared && findRerunCauses({ home, prepared }, id, versions),
      isCompletedVersion: async (id, versions) =>
        prepared !== undefined && isCompletedVersion({ home, prepared }, id, versions),
      restoreOutputs: (id, outputs) => restoreOutputs(home, id, outputs, (text) => values.reveal(text)),
      lostSetups: (resources) => findLostSetups(home, resources),
      repeatedSetups: () => findRepeatedSetups(home),
      forgetLostSetups: (component) => forgetLostSetups(home.root, component),
    },

    async observe({ wanted = [], compare = 'all', signal }) {
      const observation = { ...(await observeHome(home, signal)), original: originalOf(home) }
      if (compare !== 'all' || wanted.length === 0) return observation
      const { fileChanges, advice: ofCode = [] } = await adviceOn(revisionContext, wanted, prepared)
      const advice = [...voteWarnings(home, wanted), ...ofCode]
      return { ...observation, fileChanges, advice, ...(await findMissedData(home, wanted)) }
    },

    async applied({ signal }) {
      signal.throwIfAborted()
      return appliedSets(home)
    },

    inspectData: async ({ claim }) => inspectData(home, claim),
    probeReplica: (replica) => probeReplica(home.root, replica),
    databaseIdentity: (replica) => readDatabaseIdentity(home, replica),
    async findSecretKeys(query) {
      const secretsOf = (resource: Resource) => ifReadable(() => secretsToApply(resource, revisionContext, prepared))
      return findSecretKeys({ ...revisionContext, values, secretsOf }, query)
    },
    unseenVotes: async (voters) => unseenVotes(home).filter(({ replica }) => voters.includes(replica)),
    signers: async () => ({ signers: findSigners(home.root) }),

    survey: (request) => surveyHome(home, cpu, request),

    watch: ({ signal }) => watchHome(home, orClosed(signal)),

    async prepare(rendered, { missing, code = { services: [], excluded: [] } }) {
      prepared = await prepareRelease({ ...revisionContext, resources: rendered.resources, code, values, missing })
      for (const resource of prepared.resources) refuseUnsafeSlotChange(home, resource)
      const isDeploy = missing === 'refuse' || code.changing !== undefined
      for (const resource of isDeploy ? prepared.resources : []) refuseUnknownPredecessor(home, resource)
      workloads = rendered.workloads
      takenOver = undefined
      // An upgrade may have moved Windlass's own programs, which the next boot would miss.
      for (const resource of hasInstalledUnit ? prepared.resources : []) {
        const { program } = processSetOf(resource)
        if (program.startsWith('builtin:')) wantEntry(home, resource, resolveProgram(program))
      }
      return { ...rendered, resources: prepared.resources }
    },

    remarks: () => (prepared ? [...untrackedRemarks(home, prepared), ...prepared.remarks] : []),

    notes: (directory, edits) => notesOf(home, directory, edits),

    forgotten: () => forgottenProcessNotes(home),

    async startAtBoot({ stack, signal }) {
      const isNew = !hasCurrentUnit(home, stack)
      const name = await installUnit(home, stack, signal)
      hasInstalledUnit = true
      if (isNew && (await supervision.endOutdated(signal, { isReplaced: true }))) await supervise(signal)
      return name
    },

    commandIn: ({ replica, command }) => commandIn(home, replica, command),

    oneOff: (request) => createOneOff(home, request),

    serverFacts: () => serverFacts(home, inherited),

    checkNeeds: (rendered) =>
      checkNeeds(home, rendered, withSecretFiles(revisionContext, rendered.resources, 'refuse').environment),

    backedUpAtMs(component) {
      const set = readDesiredSets(home).find((one) => one.component === component)
      return backedUpAtMs(home, set ? setNameOf(set.id) : component)
    },

    secretVariable: (variable, released) => findSecretVariable(revisionContext, released?.resources ?? [], variable),

    // A record of its own keeps a key that is not stored yet from becoming that of the next change.
    generatedSecret: (label) => new RevisionRecord(home).generatedSecret(label),

    withSecretsOf: async (later, earlier) => withValuesOf(later, earlier, revisionContext),

    hide: (value) => values.hide(value),

    takeover: () => prepared?.projects.takeover && describeTakeover(prepared.projects.takeover),

    giveBack: () => giveBack(home, prepared?.projects.takeover),

    remains: () => remainsOfProjects(home),

    async apply({ resource, replicas, stopped, signal, ...completion }) {
      signal.throwIfAborted()
      const { id, component } = resource
      const set = processSetOf(resource)
      const runtime = set.container && findContainerRuntime(`${component} is a container`)
      const entry = set.container ? set.program : resolveProgram(set.program)
      const launch = { resource, set, entry, runtime, secrets: secretsToApply(resource, revisionContext, prepared) }
      const variables = withInterpreter(inherited, set, readDesiredSet(home, id))
      await takeOver(signal)
      // A later version must have ended, or it would overwrite the records.
      if (completion.hasRun) await target.remove({ id, volumes: 'keep', signal })
      recordApplied(home, resource)
      const { applied, secrets } = replicasToApply({ ...revisionContext, ...launch, probing, maxLogBytes })
      for (const replica of applied) overrideCompletion(home, replica, { resource, ...completion })
      await acceptLossesOfApplied(home, resource, applied)
      if (completion.acceptsNewData) await allowEmptyStart(home, id)
      await wantProject(home, resource, applied, prepared?.projects.takeover)
      const change = { home, resource, set, secrets, applied, replicas, stopped, inherited: variables }
      await reloadIngress(change, orClosed(signal))
      const stoppedSpare = stoppedSpareOf(home, id)
      const generation = wantApplied(change)
      recordAppliedSecrets(revisionContext, resource)
      // A stopped replica has no gate that would wait until it has left its spare slot.
      const wanted = readDesiredSet(home, id)?.replicas ?? []
      const left = wanted.some(({ name }) => name === stoppedSpare) ? undefined : stoppedSpare
      const reached = (status: SetStatus) =>
        status.generation >= generation && !status.replicas.some(({ name }) => name === left)
      await supervision.until(id, reached, orClosed(signal))
    },

    async remove({ id, volumes, signal }) {
      signal.throwIfAborted()
      await takeOver(signal)
      const before = readDesiredSet(home, id)
      const generation = wantRemoved(home, id)
      if (generation !== undefined) {
        const reached = (status: SetStatus) => status.generation >= generation && status.replicas.length === 0
        await supervision.until(id, reached, orClosed(signal))
        forgetSet(home, id)
      }
      if (volumes === 'delete') deleteVolumes(home, id)
      else if (before) leavePlaceholders(home, before)
      if (before) removeEnded(before)
      const runtime = before?.applied[0]?.launch.container?.runtime
      const hasContainer = ({ replicas }: DesiredSet) => replicas.some(({ launch }) => launch.container)
      if (runtime && !readDesiredSets(home).some(hasContainer)) removeStackNetwork(home, runtime)
      return []
    },

    // Data directories have no fixed size, so there is nothing to grow.
    growVolumes: async ({ signal }) => signal.throwIfAborted(),

    replaceReplica: (request) => replace(request, { restart: false }),

    restartReplica: (request) =>
      isScheduled(home, request.id) ? runScheduledJob({ home, until }, request) : replace(request, { restart: true }),

    stopReplicas: (choice) => stopReplicas({ home, until }, choice),

    startReplicas: (choice) => startReplicas({ home, until }, choice, prepared?.projects.takeover),

    runTask: (task) => runNodeTask(home, task, () => replace(task, { restart: true })),

    call: (request) => callProcess(home, request),

    readOutputs: async ({ resource }) => (hasDamagedOutputs(home, resource) ? null : readOutputs(home, resource)),

    logs: (request) => readLogs(home, { ...request, signal: orClosed(request.signal) }),

    keptLogs: () => keptLogs(home),

    evidence: ({ component, signal }) => evidenceOf(home, component, signal),

    async supervise({ signal }) {
      signal.throwIfAborted()
      await takeOver(signal)
      await supervise(signal)
    },

    async watchCode(path) {
      const { untilCodeChanges } = await import('../in-place/watch-code.ts')
      const stackFile = path === undefined ? undefined : { path, hash: await hashFile(path).catch(mayFail()) }
      return (signal) => untilCodeChanges({ home, seen: prepared?.seen, stackFile, signal: orClosed(signal) })
    },

    kill: () => killHome(home),

    deleteHome: ({ signal }) => removeHome(home, orClosed(signal)),

    async [Symbol.asyncDispose]() {
      closed.abort(
        new CodedError('LOCAL_TARGET_CLOSED', 'The local target was closed during an operation.', {
          hint: 'Applied changes continue in the background; run the command again to wait for them.',
        }),
      )
    },
  }
  return target
}
