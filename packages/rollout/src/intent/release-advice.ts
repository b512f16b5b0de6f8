import { mayFail } from '@windlass/errors/may-fail'
import { blocksInWords, contradictedBlocksIn, copyNames } from '@windlass/interfaces/block-removal'
import { listed } from '@windlass/interfaces/wording'
import { awaitsKeyCheck, crashOf, isHeldForVotes } from '@windlass/target/condition'
import type { ChangeContext } from '../change/change-context.ts'
import { correction, repetition } from '../change/checked-advice.ts'
import type { Ending, ProposedStep } from '../change/intent.ts'
import type { Evidence } from '../findings/collect-evidence.ts'
import { keyAwaitingBlocks } from '../findings/diagnose-failure.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import { refuseObstacles } from '../plan/plan.ts'
import { serves, stoppedNeed } from '../plan/replica-state.ts'
import { outsideStops } from '../plan/resource/outside-stops.ts'
import type { Release } from '../records/release.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { type Command, commandOf, commandText } from '../store/command.ts'
import { flagOf } from '../store/consent.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { type Advice, advise } from '../verdict/decision/advise.ts'
import { haltedNetworkAdvice, resyncAdvice } from './node-repairs.ts'
import { describedNow } from './release/gather-facts.ts'
import type { ReleaseEnd, ReleaseIntent, WantedRelease } from './release/release-context.ts'
import { type AdvisedRelease, readOutcome } from './release/release-outcome.ts'
import { skippedBuildAdvice } from './release/rollback-jobs.ts'
import { rollBackWithData } from './roll-back-data.ts'
import { rollbackRepairs } from './rollback-repairs.ts'
import { advisedScope } from './rollback-scope.ts'

/** A release that has just ended, and the intents that its advice may name. */
interface EndedRelease {
  readonly intent: ReleaseIntent
  readonly ending: Ending<ReleaseEnd>
  readonly verdict: Verdict
  rollbackTo(release: Release, restored?: readonly string[]): ReleaseIntent
}

/** Turns the advice for the end of a release into steps that can be rehearsed, the best first. */
export async function releaseAdvice(context: ChangeContext, ended: EndedRelease): Promise<readonly ProposedStep[]> {
  const ofRollback = rollbackRepairs(ended.ending.result.release, ended.verdict, ended.intent.command)
  if (ofRollback.length > 0) return ofRollback
  const advised = await readOutcome(context, ended.ending, ended.verdict)
  if (advised === undefined) return []
  const repairs = await repairsOf(context, ended, advised)
  return advise(advised.outcome).flatMap((advice) =>
    advice.kind === 'repair' ? repairs : stepsOf(advice, ended, advised),
  )
}

function stepsOf(advice: Advice, ended: EndedRelease, advised: AdvisedRelease): readonly ProposedStep[] {
  const { intent, rollbackTo } = ended
  const { wanted, options } = intent
  const { outcome, working, before, backups } = advised
  if (advice.kind === 'repeat') return [repetition(intent, advice.purpose)]
  if (advice.kind === 'accept-new-data') {
    const { command = commandOf('deploy') } = intent
    const accepting = { ...command, arguments: [...command.arguments, flagOf('new-data')] }
    return [repetition({ ...intent, command: accepting }, advice.purpose)]
  }
  // A rollback with data has restored it already, and only the same command can finish that.
  if (options.restored !== undefined && advice.kind !== 'correct') return []
  if (advice.kind === 'rollback') {
    if (working === undefined) return []
    const only = advisedScope(advised.releases, working, ended.ending.result.release)
    if (only?.length === 0) return []
    const flags = only?.flatMap((name) => ['--component', name]) ?? []
    const command = commandOf('rollback', working.number, ...flags)
    return [repetition({ ...rollbackTo(working), command }, advice.purpose)]
  }
  const isCompleteRollback = wanted.intent.kind === 'rollback' && outcome.state === 'kept'
  const { command: afterwards } = isCompleteRollback ? { command: commandOf('deploy') } : intent
  if (advice.kind === 'correct') return [correction({ command: afterwards })]
  if (before === undefined || backups.length === 0) return []

  const command = commandOf('rollback', before.number, '--restore')
  const since = new Date(Math.min(...backups.map(({ atMs }) => atMs))).toISOString()
  const loss = `loses everything written to ${listed(backups.map(({ component }) => component))} since ${since}`
  const rehearse: NonNullable<ProposedStep['rehearse']> = async (changeContext, consents) => {
    const programs = (restored: readonly string[]) => rollbackTo(before, restored)
    const rollback = { to: before.number, destination: before.rendered, programs, report: () => undefined }
    const planned = await rollBackWithData(changeContext, rollback, { consents, isDryRun: true })
    if (planned.programs) refuseObstacles(planned.programs.plan)
  }
  if (advice.kind === 'restore')
    return [{ kind: 'command', purpose: `restore the backup, which ${loss}`, command, rehearse }]
  const restore = `\`windlass ${commandText(command)}\`, which ${loss}`
  const task =
    advice.kind === 'correct-or-restore'
      ? `if the migration has damaged the data, run ${restore}. Correct the cause`
      : `the only way back is ${restore}. To lose nothing, correct the cause`
  return [{ kind: 'person', task, afterwards, rehearse }]
}

/** Lists the obstacles that a person must remove before any other step can help. */
async function repairsOf(
  context: ChangeContext,
  { intent, ending }: EndedRelease,
  { outcome: { state }, before, releases }: AdvisedRelease,
): Promise<readonly ProposedStep[]> {
  const { wanted, options } = intent
  const { evidence } = ending.result
  const { finalState } = ending
  if (evidence === undefined) return []
  const replicas = finalState?.observation.resources.flatMap((resource) => resource.replicas) ?? []
  if (replicas.some((replica) => crashOf(replica)?.isDiskFull))
    return [{ kind: 'person', task: 'the disk is full: free some space on it', afterwards: intent.command }]
  const stopped = stoppedNeed(evidence.failure.resource, wanted.rendered, evidence.observation)
  if (stopped) {
    const task = `it needs ${stopped}, which is stopped: start that with \`windlass start ${stopped}\``
    return [{ kind: 'person', task, afterwards: intent.command }]
  }
  const hasOldFailed = state === 'rollback-failed' || (wanted.intent.kind === 'rollback' && !options.restored)
  const rollback = before && { destination: before, current: describedNow(wanted, releases) }
  const task = hasOldFailed && rollback && skippedBuildAdvice(rollback, releases)
  const runsOldVersion = state === 'rolled-back' || hasOldFailed
  // In any other state, the way back from the change comes first.
  const mayAwaitMembers = state === 'rolled-back' || (options.resumes && state === 'stopped')
  return [
    ...refusedStartAdvice(evidence, intent.command),
    ...idleKeyAdvice(evidence, intent.command),
    ...(options.resumes ? await startsByName(context, intent) : []),
    ...(state === 'rolled-back'
      ? haltedNetworkAdvice({ evidence, nodes: finalState?.nodes ?? [] }, intent.command)
      : []),
    ...(mayAwaitMembers ? awaitedMembers(evidence, wanted, intent) : []),
    ...editAdvice(evidence, ending.result, intent.command),
    ...(task ? [{ kind: 'person', task, afterwards: commandOf('rollback', before?.number) } as const] : []),
    ...(finalState && runsOldVersion ? resyncAdvice({ ...finalState, rendered: wanted.rendered, evidence }) : []),
  ]
}

/** Names the edited files with which a node has failed. If the release has changed more, a node that runs may have failed for that. */
function editAdvice(
  { failure, observation }: Evidence,
  { release, decided }: ReleaseEnd,
  afterwards: Command | undefined,
): readonly ProposedStep[] {
  const replicas = observation?.resources.find(({ id }) => id === failure.resource)?.replicas ?? []
  const restarted = release.operations.flatMap((operation) => {
    if (operation.kind !== 'replace-replica' || operation.resource !== failure.resource) return []
    const replica = replicas.find(({ ordinal }) => ordinal === operation.ordinal)
    const files = operation.difference.map(({ path }) => path)
    return replica && files.length > 0 && replica.editedFiles === undefined ? { replica, files } : []
  })
  const last = restarted.at(-1)
  if (last === undefined || (serves(last.replica) && !decided?.circumstances.onlyAppliesEdits)) return []
  return [
    {
      kind: 'person',
      task: `correct your edit of ${listed(last.files)} in the data of ${last.replica.name}`,
      afterwards,
    },
  ]
}

/** Says how a key starts that the guard keeps idle. No rollback changes that. */
function idleKeyAdvice({ failure, observation }: Evidence, afterwards: Command | undefined): readonly ProposedStep[] {
  const resources = observation?.resources ?? []
  const held = resources.flatMap(({ stopped = [] }) => stopped).find(isHeldForVotes)
  if (held && failure.code === 'WINDLASS_KEY_SIGNS') {
    const task = `if the key is to run here, stop the other signer for good and run \`windlass start ${held.name}\``
    return [{ kind: 'person', task, afterwards }]
  }
  const isRefused =
    failure.code === 'WINDLASS_KEY_UNCHECKED' && resources.some(({ replicas }) => replicas.some(awaitsKeyCheck))
  if (!isRefused && !keyAwaitingBlocks({ failure, observation })) return []
  return [
    { kind: 'person', task: 'give the sentries their peers back, or name a `reference` that answers', afterwards },
  ]
}

/** Suggests waiting if a chain with members outside the stack is stalled. After a power cut, one of them is always the first. */
function awaitedMembers(
  { failure }: NonNullable<ReleaseEnd['evidence']>,
  { rendered }: WantedRelease,
  { command }: ReleaseIntent,
): readonly ProposedStep[] {
  const spec = chainGateOf(rendered.workloads.find(({ resource }) => resource === failure.resource))
  if (failure.excuse !== 'stalled-network' || !spec?.outsidePeers?.length) return []
  const task = `if other members are down, wait until enough of them run, or add ${flagOf('stalled-network')} to the next command. Otherwise correct the cause`
  return [{ kind: 'person', task, afterwards: command }]
}

/** Suggests starting replicas that the release left stopped. A stopped signer can fail a release, e.g. as a node's only peer. */
async function startsByName(
  { target, signal }: TargetAccess,
  { command }: ReleaseIntent,
): Promise<readonly ProposedStep[]> {
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail())
  const names = outsideStops(observation?.resources ?? []).map(({ name }) => name)
  if (names.length === 0) return []
  const task = `start what is still stopped with \`windlass start ${names.join(' ')}\`, unless its key signs elsewhere`
  return [{ kind: 'person', task, afterwards: command }]
}

/** Explains the choice after Windlass's own node has refused to start on blocks that contradict its genesis. */
function refusedStartAdvice({ diagnosis }: Evidence, command: Command = commandOf('deploy')): readonly ProposedStep[] {
  const contradicted = contradictedBlocksIn(JSON.stringify(diagnosis))
  if (contradicted === undefined) return []
  const sentences = [
    `the new genesis contradicts ${blocksInWords(contradicted.from, contradicted.to)}, and no peer could be asked.`,
    `Unless the network has a chain with that genesis, they would be lost for everybody, except for the copy ${copyNames.rewind}: choose a height above the head of every member.`,
    `Only if the other members already run it: \`windlass ${commandText(command)} ${flagOf('consensus-risk')}\``,
  ]
  return [{ kind: 'person', task: sentences.join(' ') }]
}
