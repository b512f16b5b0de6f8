import type { Fault } from './fault.ts'

/** What makes a rollback uncertain. Each field names the component concerned. */
export interface UndoRisks {
  readonly node?: string | undefined
  readonly signer?: string | undefined
  /** Its image has changed, and it keeps data. */
  readonly store?: string | undefined
  /** It has `migrates: true`, and a new program. */
  readonly program?: string | undefined
  /** This job has migrated data, and no check has shown that the old version works on it. */
  readonly untestedMigration?: string | undefined
}

/** Everything that the decision about a fault depends on. */
export interface Circumstances extends UndoRisks {
  readonly change: 'deploy' | 'rollback' | 'other'
  /** The old version fails on the data of this job, which the release has run. */
  readonly breakingMigration?: string | undefined
  /** Whether a rollback would replace a service that works with a version that is known to fail on today's data. */
  readonly replacesWorkingService?: boolean | undefined
  /** The old version of this component has begun to fail a request that its new one passes. */
  readonly outdated?: { readonly component: string; readonly request: string } | undefined
  /** The hook at fault follows this migration, which is a post-upgrade hook too. */
  readonly lateMigration?: string | undefined
  /** The release changes only programs that were replaced in place, and this component has the first of them. */
  readonly replacedInPlace?: string | undefined
  /** Whether the release only restarts nodes, for edits of the settings in their data. */
  readonly onlyAppliesEdits?: boolean | undefined
  /** This component, which is not at fault, serves from a copy of its data to which the release has switched it. */
  readonly movedData?: string | undefined
  readonly isMigrating?: boolean | undefined
  readonly isPastHalt?: boolean | undefined
  /** The nodes of this chain may have blocks under their new genesis, and would then not start with the old one. */
  readonly chainPastNewFork?: string | undefined
  readonly followsRestore?: boolean | undefined
  /** Whether the release only starts a stopped one again. */
  readonly onlyResumes?: boolean | undefined
  readonly isRollbackOff?: boolean | undefined
  readonly changesHealthyService?: boolean | undefined
}

export interface Decision {
  /**
   * `keep` lets a failed change complete, unless its first new replica has failed. `stop` leaves it as it is at that moment.
   * `excuse` does not fail the change, which is then not verified. The planner asks for that in advance.
   */
  readonly action: 'undo' | 'keep' | 'stop' | 'excuse'
  /** Says why a rollback would do harm, after the word "because". The last rows of the table only say that there is none. */
  readonly reason?: string | undefined
}

type Case = Fault & Circumstances

/** The headings under which the manual lists the rows, in this order. */
export const grounds = {
  noBetter: 'The old version may be no better',
  harm: 'Data or keys could suffer',
  doubt: 'The release may not be at fault',
  noWayBack: 'There is no way back, or you have closed it',
  none: 'Otherwise',
}

interface Row {
  readonly ground: keyof typeof grounds
  /** The manual's words for the row. */
  readonly when: string
  readonly action: Decision['action']
  /** Returns the reason, or `true`, if the row applies. */
  readonly applies: (it: Case) => string | boolean | undefined
}

const rowsOf =
  (action: Row['action']) =>
  (ground: Row['ground'], when: string, applies: Row['applies']): Row => ({ ground, when, action, applies })
const excuse = rowsOf('excuse')
const keep = rowsOf('keep')
const stop = rowsOf('stop')
const undo = rowsOf('undo')
const isRequest = ({ kind }: Case) => ['check', 'unreachable', 'unavailable', 'silent'].includes(kind)

const because = {
  notDeploy: 'only a deploy is rolled back for a failed test request',
  incident: 'what ran before this rollback was failing or unfinished',
  deleted: 'it failed only after the release had deleted what it drops',
  failedBefore: 'the previous release fails there too',
  unavailable: 'a 503 may be a maintenance page, or a program that is still starting',
  silent: 'the way from here to the cluster may only be slow',
  majorVersion: 'PostgreSQL has another major version, and an upgrade may have made the old files unusable',
  oldVersion: 'the old version fails on the migrated data',
  clients: ({ component }: Case) =>
    `any client can provoke errors. If that is the cause, confirm it with \`windlass verify --checked ${component}\``,
  breaking: (it: Pick<Case, 'breakingMigration'>) =>
    it.breakingMigration && `the old version fails on the data that ${it.breakingMigration} has migrated`,
  outdated: ({ outdated }: Case) =>
    outdated && `the old version of ${outdated.component} now fails ${outdated.request}, which the new one passes`,
  late: (it: Case) =>
    it.lateMigration && `${it.lateMigration} has migrated data, and no old pod was left to be tested on it`,
  fork: (it: Case) => it.chainPastNewFork && `${it.chainPastNewFork} may have blocks that the old genesis contradicts`,
  inPlace: ({ replacedInPlace: name }: Case) =>
    name &&
    `the program of ${name} was replaced in place, so a rollback would start it again. To go back, install the former one`,
  moved: (it: Case) => it.movedData && `${it.movedData} would return to an earlier copy of its data`,
  edits: 'it only applies edited files, which no rollback restores',
  node: (it: Case) => it.node && `it has changed the nodes of ${it.node}`,
  signer: (it: Case) => it.signer && `it has changed the signer ${it.signer}`,
  store: (it: Case) => it.store && `it has changed the image of ${it.store}, which keeps data`,
  program: (it: UndoRisks) => it.program && `${it.program} may have migrated data`,
  untested: ({ untestedMigration: job }: Case) =>
    job && `${job} may have migrated data, and no check has shown that the old version works on it`,
}

/** The first row that applies decides. After you edit one, run `npm run docs` to update the manual. */
// biome-ignore format: One line for each row keeps the table on one screen.
export const decisionTable: readonly Row[] = [
  excuse('noBetter', 'A service that nothing needs was crashing already, and the release also changes a healthy one', (it) => it.wasCrashingAlone && it.changesHealthyService),
  keep('doubt', 'Most real clients of a service get errors, but every test request passes', (it) => it.kind === 'client-errors' && because.clients(it)),
  keep('noWayBack', 'A test request fails only after the release has deleted what you removed', (it) => it.followsDeletion && because.deleted),
  keep('noBetter', 'The previous release has failed for the same test request, and was kept', (it) => it.failedBefore && because.failedBefore),
  keep('doubt', 'A test request gets 503 after all replicas are replaced', (it) => it.kind === 'unavailable' && because.unavailable),
  keep('doubt', 'A test request gets no response after all replicas are replaced', (it) => it.kind === 'silent' && because.silent),
  stop('noBetter', 'The earlier version fails its test in a rollback, during an outage or after an unfinished release', (it) => it.rollbackTest === 'in-incident' && because.incident),
  keep('noWayBack', 'A test request fails at the end of a rollback, or in a restart or restore', (it) => (isRequest(it) || it.kind === 'ingress') && it.change !== 'deploy' && !it.rollbackTest && because.notDeploy),
  keep('noBetter', 'A test request fails, and the old version fails on the migrated data', (it) => isRequest(it) && (because.breaking(it) || (it.replacesWorkingService && because.oldVersion))),
  keep('noBetter', 'A test request fails, and the old version has begun to fail another, which the new one passes', (it) => isRequest(it) && because.outdated(it)),
  keep('harm', 'A test request fails, and the release has changed a node or a signer', (it) => isRequest(it) && (because.node(it) || because.signer(it))),
  keep('harm', 'A test request fails, and a database has a new image, or another container with data has one and passes', (it) => isRequest(it) && because.store(it)),
  keep('harm', 'A test request fails, and a service with `migrates: true` has changed in more than its variables and secrets', (it) => isRequest(it) && because.program(it)),
  keep('harm', 'A test request gets a wrong response, and the old version could not be tested after a changed migration job', (it) => it.kind === 'check' && because.untested(it)),
  stop('harm', 'PostgreSQL has started on other data, in another major version', (it) => it.kind === 'other-major-version' && because.majorVersion),
  stop('noBetter', 'A replica or a job fails, but a new service works whose old version fails on the migrated data', (it) => it.replacesWorkingService && because.oldVersion),
  stop('noBetter', 'A replica or a job fails, but another service passes a test request that its old version has begun to fail', (it) => it.component !== it.outdated?.component && because.outdated(it)),
  stop('harm', 'A hook fails after a migration in a post-upgrade hook', because.late),
  stop('harm', 'A node of Windlass may have blocks under its new genesis that the old one contradicts', because.fork),
  stop('harm', 'The release has switched another component to a copy of its data, which already serves', because.moved),
  stop('harm', 'A replica may still be migrating its data', (it) => it.isMigrating),
  stop('noWayBack', 'The release upgrades a chain at its halt height', (it) => it.isPastHalt),
  stop('noWayBack', 'The release changes only installed programs that were replaced in place', because.inPlace),
  stop('noWayBack', 'The release only applies edits of the `config.toml` or `app.toml` of nodes', (it) => it.onlyAppliesEdits && because.edits),
  stop('noWayBack', 'The change is a restart or a restore, or starts a stopped stack again', (it) => it.change === 'other' || it.followsRestore || it.onlyResumes),
  stop('noWayBack', 'You have passed `--no-rollback` or `--wait=false`', (it) => it.isRollbackOff),
  undo('none', 'A replica, a job, a test request, an indexer, or a step on the target fails', () => true),
]

/** Decides what happens to a change that has failed. Every failure passes through this function. Pure. */
export function decide(fault: Fault, circumstances: Circumstances): Decision {
  for (const { action, applies } of decisionTable) {
    const reason = applies({ ...fault, ...circumstances })
    if (reason) return { action, reason: reason === true ? undefined : reason }
  }
  throw new Error('The last row of the table applies to every fault.')
}

/** What is known about a Deployment whose release ends, without a rollback, before its first new pod has passed. */
interface HeldRollout extends Pick<Circumstances, 'program' | 'breakingMigration' | 'isMigrating'> {
  readonly hasOldPod: boolean
  /** Whether an old pod has just passed, on today's data, a request that the new one has failed. */
  readonly oldPodPasses: boolean
}

/** Says why such a Deployment must not get its old template back. Otherwise that only ends the new pods. Pure. */
export function whyNotPutBack(it: HeldRollout): string | undefined {
  if (!it.hasOldPod) return 'no old pod serves'
  if (it.oldPodPasses) return undefined
  if (it.isMigrating) return 'a replica may still be migrating its data'
  return because.breaking(it) || because.program(it) || undefined
}
