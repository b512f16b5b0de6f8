import type { Unverified, UnverifiedKind } from '@windlass/facts/gate-state'
import { unverifiedOutsideChanges } from '../../findings/second-instances.ts'
import { unverifiedSetups } from '../../records/lost-setups.ts'
import { readAbandonedChange } from '../../records/standing-change.ts'
import { recordKeyChecks, uncheckedKeys } from '../../safety/keys/unchecked-keys.ts'
import { isJob } from '../replicas/new-replicas.ts'
import { haveClientsRecovered } from '../requests/client-responses.ts'
import { causedCrashes, causedLostContract } from './caused-checks.ts'
import type { CheckContext, CheckRow, CompletedRun } from './check-row.ts'
import { unverifiedBuilds } from './in-place-builds.ts'
import { doubleSigningKeys } from './key-standings.ts'
import { forgetLostContracts, lostContracts } from './lost-contracts.ts'
import { remarkRows } from './remark-rows.ts'
import { acceptWithdrawnRoutes, failingRoutes } from './route-checks.ts'
import {
  areFilesSettled,
  canBackUp,
  diagnoseUntilReady,
  endsDoubtAboutData,
  hasCurrentSettings,
  hasNoDuties,
  hasPassed,
  hasPodRun,
  hasRecovered,
  hasRepairedSettings,
  hasRunWithServices,
  isDeployedAgain,
  isJudgedAgain,
  isMeasuredAgain,
  isMigrationSettled,
  isReplacedOrVerified,
  isRestored,
  isServedAgain,
  isStarted,
  passesProbes,
  reachesPods,
  respondsAgain,
} from './settled-checks.ts'
import { heldPodChecks, stillFailing } from './unused-changes.ts'
import { crashingReplicas } from './warning-signs.ts'

/**
 * Every kind of check that can leave a change not verified. `openChecks` applies these rules. After you edit a row, run
 * `npx vitest run engine/open-checks --update` to update the manual.
 */
export const checkTable: Readonly<Record<UnverifiedKind, CheckRow>> = {
  'build-output': {
    lifetime: 'state',
    subject: 'component',
    meaning: 'A service without `prepare` may be serving build output that does not belong to its release',
    next: 'add `prepare`, and run `windlass deploy`',
    find: (now) => unverifiedBuilds(now, now.release.rendered),
    concernsAction: rerunsJob,
  },
  'changed-files': {
    lifetime: 'state',
    subject: 'component',
    meaning: 'A replica may see files that differ from its release, such as a changed secret file',
    next: 'repair what the message names, and run its command',
    find: ({ target }) => target.machine?.unverifiedFiles({}),
  },
  crashing: {
    lifetime: 'state',
    subject: 'replica',
    meaning: 'A replica is ready, but keeps crashing',
    next: 'repair the cause that `windlass health` shows',
    find: ({ observation }) => crashingReplicas(observation),
    isCausedBy: causedCrashes,
    isProblem: true,
  },
  'double-vote': {
    lifetime: 'state',
    subject: 'replica',
    meaning: 'Recent blocks hold two votes of one key',
    next: 'stop the second signer; see `windlass diagnose`',
    find: doubleSigningKeys,
    concernsAction: () => true,
    isProblem: true,
  },
  'held-pods': {
    lifetime: 'state',
    subject: 'replica',
    meaning: 'Pods still run an earlier template, for example because of `OnDelete`',
    next: 'delete those pods',
    find: ({ release, observation }) => heldPodChecks(release.rendered, observation),
  },
  'lost-contract': {
    lifetime: 'state',
    subject: 'component',
    meaning: 'An output of a job is an address that [had code and has none now](#contracts)',
    next: 'clear the journal of the job, then `windlass restart JOB` and `windlass deploy`',
    find: lostContracts,
    isCausedBy: causedLostContract,
    incidentCause: 'The chain was reset, or has restarted without its data.',
    concernsAction: (run, now) =>
      rerunsJob(run, now) || run.operations.some((one) => one.kind === 'gate' && one.gate.kind === 'chain'),
    isCheckableByHand: true,
    forget: forgetLostContracts,
  },
  'lost-setup': {
    lifetime: 'state',
    subject: 'component',
    meaning: 'The data that a job has set up may be gone',
    next: '`windlass restart JOB`, then `windlass deploy`',
    find: (now) => unverifiedSetups(now, now.release),
    incidentCause: 'The data was deleted or replaced after the job had run.',
    isCheckableByHand: true,
    async forget({ target }, checks) {
      for (const { subject } of checks) if (subject) target.jobRuns?.forgetLostSetups(subject)
    },
  },
  'outside-change': {
    lifetime: 'state',
    subject: 'replica',
    meaning: 'Docker has stopped a replica, or runs a second instance of a node',
    next: '`windlass start`, or stop the second instance',
    find: ({ target, release, observation }) => unverifiedOutsideChanges(target, release, observation),
    isProblem: true,
  },
  route: {
    lifetime: 'state',
    subject: 'route',
    meaning: 'A client gets no good response through a route, or a check fails',
    next: 'repair the route, or correct its `checks`; you can accept only a redirect, a 4xx, or the removal of a route or its TLS',
    find: failingRoutes,
    isCheckableByHand: true,
    forget: acceptWithdrawnRoutes,
  },
  'still-failing': {
    lifetime: 'state',
    subject: 'component',
    meaning: 'An adopted workload still fails, or is still scaled to zero',
    next: '`windlass restart`, or scale it up',
    find: ({ release, observation }) => stillFailing(release.rendered, observation),
    isProblem: true,
  },
  'unchecked-key': {
    lifetime: 'state',
    subject: 'replica',
    meaning: 'A key started although no witness could say whether it signs elsewhere',
    next: '`windlass stop` and `start`, once a witness answers; for Ethereum, `windlass verify` after four epochs',
    find: (now) => uncheckedKeys(now, now.release, now.observation),
    concernsAction: ({ found }) => found.some(({ kind }) => kind === 'unchecked-key'),
    forget: (now, checks) =>
      recordKeyChecks(now, { unverified: [], checkedReplicas: checks.flatMap(({ replica }) => replica ?? []) }),
    isCheckableByHand: true,
  },
  'unfinished-change': {
    lifetime: 'state',
    subject: 'release',
    meaning: 'A change that must be completed was interrupted',
    next: 'repeat its command',
    find: unfinishedChange,
    isProblem: true,
  },
  attestation: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'The change has not seen an attestation of a validator in a block',
    next: '`windlass verify`, later',
    isSettled: (check, now) => hasPassed('validator-duties')(check, now) || hasNoDuties(check, now),
  },
  bystander: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A component that the release neither changes nor affects is in trouble',
    next: 'repair the cause that `windlass diagnose` shows',
    isSettled: (check, now) => isJudgedAgain(check, now) || hasRecovered(check, now),
    command: diagnoseUntilReady,
  },
  chain: {
    lifetime: 'event',
    subject: 'component',
    meaning:
      'A node still syncs or has lost its peers or power, a reference is silent or differs, or a stall was accepted',
    next: '`windlass verify`, later',
    isSettled: hasPassed('chain'),
  },
  'client-errors': {
    lifetime: 'event',
    subject: 'component',
    meaning:
      'Real clients got clearly more 5xx responses after a change than before it. [If most of them did](test-requests.md#real-clients), the release has failed',
    next: 'deploy a correction, or roll back',
    isSettled: (check, now) => isMeasuredAgain(check, now) || haveClientsRecovered(check, now),
    isCheckableByHand: true,
    incidentCause: 'The last change has broken a request that no check covers.',
    pages: true,
  },
  detector: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A detector cannot reach a source or its store',
    next: '`windlass verify`, once that is back',
    isSettled: hasPassed('detector-scores'),
  },
  'external-nodes': {
    lifetime: 'event',
    subject: 'release',
    meaning: 'Externally deployed nodes have a problem',
    next: '`windlass verify`, once they are healthy',
    isSettled: isJudgedAgain,
  },
  'first-start': {
    lifetime: 'event',
    subject: 'release',
    meaning: 'A fresh start has skipped the observation period',
    next: '`windlass verify`',
    isSettled: isJudgedAgain,
  },
  follower: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A service lags behind the chain that it follows',
    next: '`windlass verify`, later',
    isSettled: (check, now) => isJudgedAgain(check, now) || hasPassed('replicas-ready')(check, now),
  },
  'frequent-errors': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A route failed often after a change',
    next: 'deploy a correction, or roll back',
    isSettled: isMeasuredAgain,
    isCheckableByHand: true,
  },
  'job-without-service': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A job ran while a service that it needs was stopped',
    next: 'start the service, then `windlass restart JOB`',
    isSettled: hasRunWithServices,
    isCheckableByHand: true,
  },
  'undone-migration': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'Restored data is older than the last migration',
    next: '`windlass restart JOB`',
    isSettled: isMigrationSettled,
    isCheckableByHand: true,
  },
  'kept-files': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A rollback did not restore some files or packages',
    next: 'check them, then `windlass verify`',
    isSettled: areFilesSettled,
  },
  'kept-program': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A rollback did not restore an executable that was overwritten',
    next: 'install the former one, and run `windlass deploy`',
    isSettled: isDeployedAgain,
    isCheckableByHand: true,
  },
  'load-balancer': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A load balancer responded before a release, but not after it',
    next: 'correct it, or run `windlass verify` later',
    isSettled: respondsAgain,
    isCheckableByHand: true,
  },
  'missing-setting': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A ConfigMap or Secret has lost a key that the next pod needs',
    next: 'deploy the key, or roll back',
    isSettled: hasRepairedSettings,
    isCheckableByHand: true,
  },
  'no-backups': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A component has `backup`, but this machine cannot take one',
    next: 'install what `windlass preflight` names',
    isSettled: canBackUp,
  },
  'other-database': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'PostgreSQL has started on another database than it had when it was stopped',
    next: '`windlass restore`, or check its data',
    isSettled: isRestored,
    isCheckableByHand: true,
  },
  probe: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A ready replica gives no good response to its last probe',
    next: '`windlass verify`',
    isSettled: passesProbes,
  },
  service: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A changed Service of manifests or a chart reaches no pod',
    next: 'correct it, or run `windlass verify`',
    isSettled: reachesPods,
    isCheckableByHand: true,
  },
  'stopped-replica': {
    lifetime: 'event',
    subject: 'replica',
    meaning: 'A stopped replica has not run a change, or a rollback has left a validator stopped',
    next: '`windlass start`',
    isSettled: isStarted,
    isCheckableByHand: true,
  },
  'unfinished-version': {
    lifetime: 'event',
    subject: 'component',
    meaning:
      'A component runs the version of a cancelled or failed release, and later releases have changed only others',
    next: '`windlass rollback --component NAME`, a new version, or `windlass verify`',
    isSettled: isReplacedOrVerified,
  },
  unknown: {
    lifetime: 'event',
    subject: 'release',
    meaning: 'Another version of Windlass has stored an open check of an unknown kind',
    next: '`windlass verify`',
    isSettled: isJudgedAgain,
  },
  unobserved: {
    lifetime: 'event',
    subject: 'release',
    meaning: 'Replicas or routes were not observed: a failover, `--wait=false`, or an unreadable state',
    next: '`windlass verify`',
    isSettled: isJudgedAgain,
  },
  'unread-settings': {
    lifetime: 'event',
    subject: 'replica',
    meaning: 'A ConfigMap or Secret has changed, but the adopted pods that read it did not restart',
    next: '`windlass restart`',
    isSettled: hasCurrentSettings,
    isCheckableByHand: true,
  },
  'unread-signers': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A key started while the record of past signers, the list of pods or its last vote was unreadable',
    next: 'make sure that the key runs only here, with its latest data',
    // The facts from before the start cannot be read later.
    isSettled: () => false,
    isCheckableByHand: true,
  },
  unserved: {
    lifetime: 'event',
    subject: 'component',
    meaning: 'Nothing serves a check or a route after a change that affects it, because this component is down',
    next: 'repair the cause that `windlass diagnose` shows, or stop the component',
    isSettled: isServedAgain,
    command: diagnoseUntilReady,
  },
  'untested-version': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'A rollback has returned a service to migrated data, on which no check has tested it',
    next: 'check that it does its work, or deploy a correction',
    isSettled: endsDoubtAboutData,
    isCheckableByHand: true,
  },
  'unused-change': {
    lifetime: 'event',
    subject: 'component',
    meaning: 'No pod has yet run the new version of an adopted CronJob, or of a workload without replicas',
    next: 'wait for a pod to run',
    isSettled: hasPodRun,
    isCheckableByHand: true,
  },
  ...remarkRows,
}

function rerunsJob({ operations }: CompletedRun, { release }: CheckContext): boolean {
  return operations.some(({ kind, resource }) => kind === 'restart-replica' && isJob(release.rendered, resource))
}

async function unfinishedChange({ target, signal, run }: CheckContext): Promise<readonly Unverified[]> {
  // A deploy that the safety rules let pass supersedes the change, and deletes its record as it ends.
  if (run?.stage === 'unchanged') return []
  const open = await readAbandonedChange(target, signal)
  if (!open?.isIndivisible) return []
  return [{ what: `\`${open.what}\` is not finished`, command: `windlass ${open.what}`, kind: 'unfinished-change' }]
}
