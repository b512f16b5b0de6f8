import { isDeepStrictEqual } from 'node:util'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { firstLine } from '@windlass/interfaces/log-text'
import { knownStack } from '@windlass/stack/stored-stack'
import { observeChains } from '../findings/observe-chains.ts'
import { backupFirst } from '../intent/backup-first.ts'
import type { Precaution } from '../intent/release/release-context.ts'
import { runRelease } from '../intent/release/run-release.ts'
import { releaseIntent } from '../intent/release-intent.ts'
import { readRecentReleases } from '../records/history.ts'
import { paragraphOf } from '../records/paragraph-of.ts'
import {
  baseRelease,
  fitsRelease,
  hasBegun,
  type PreparedUpgrade,
  readPreparedUpgrade,
  removePreparedUpgrade,
  upgradedRelease,
} from '../records/prepared-upgrade.ts'
import type { Release } from '../records/release.ts'
import { commandOf } from '../store/command.ts'
import { firstVotes, voteInWords } from '../watch/first-votes.ts'
import { actionContext } from './repair-tasks.ts'
import type { Watching } from './watcher-task.ts'

/**
 * Deploys a prepared upgrade once its chain has halted, and reports the result. The upgrade's record is removed last, so that a killed
 * watcher can resume. A failed release is left to the operator.
 */
export async function performUpgrade(
  watching: Watching,
  prepared: PreparedUpgrade,
  signal: AbortSignal,
): Promise<void> {
  const stored = { records: watching.target.records, signal }
  if (!(await isStillPrepared(watching, prepared, signal))) return
  const releases = await readRecentReleases(stored)
  let release = baseRelease(releases)
  if (release === undefined) return
  const { holder } = actionContext(watching, signal)
  const isCutOff = ({ by, status }: Release) => by === holder && (status === 'running' || status === 'interrupted')
  const isBegun = hasBegun(prepared, releases)
  if (!isBegun && !fitsRelease(prepared, release.rendered)) return
  if (!isBegun || isCutOff(release)) release = await deployUpgrade(watching, { prepared, base: release }, signal)
  if (isCutOff(release)) return
  if (release.by === holder) await reportEnd(watching, { prepared, release }, signal)
  if (await isStillPrepared(watching, prepared, signal)) await removePreparedUpgrade(stored)
}

async function isStillPrepared({ target }: Watching, prepared: PreparedUpgrade, signal: AbortSignal): Promise<boolean> {
  return isDeepStrictEqual(await readPreparedUpgrade({ records: target.records, signal }), prepared)
}

async function deployUpgrade(
  watching: Watching,
  { prepared, base }: { readonly prepared: PreparedUpgrade; readonly base: Release },
  signal: AbortSignal,
): Promise<Release> {
  const { watch } = watching
  const { description, rendered } = upgradedRelease(prepared, base)
  const stack = knownStack(description)
  const announce: Precaution = () => {
    const title = `The chain has halted at height ${prepared.height}, and the watcher upgrades ${Object.keys(prepared.settings).join(', ')}.`

    watch.announce({ type: 'release', severity: 'info', title, text: `It was prepared by ${prepared.by}.` })
  }
  using handover = untilCancelled(watching, prepared, signal)
  const backups = prepared.backsUp ? [backupIfPossible(watching, backupFirst, handover.signal)] : []
  const precautions = hasBegun(prepared, [base]) ? [] : [announce, ...backups]
  const intent = releaseIntent(
    { description: stack, rendered, environment: base.environment, intent: { kind: 'deploy' } },
    {
      precautions,
      backsUp: prepared.backsUp,
      dueUpgrade: { prepared, base: base.number },
      say: (line) => watching.logger.info(line),
      command: commandOf('deploy'),
    },
  )
  return (await runRelease(actionContext(watching, handover.signal), intent)).release
}

/** Watches for cancellation of the upgrade. The release may wait indefinitely for its network, so this lets an operator free the lock. */
function untilCancelled(watching: Watching, prepared: PreparedUpgrade, stop: AbortSignal) {
  const ended = new AbortController()
  const signal = AbortSignal.any([stop, ended.signal])
  const follow = async () => {
    while (await isStillPrepared(watching, prepared, signal).catch(mayFail({ fallback: true })))
      await watching.clock.sleep({ ms: 2_000, signal })
    ended.abort()
  }
  follow().catch(mayFail())
  return { signal, [Symbol.dispose]: () => ended.abort() }
}

/** Wraps a backup so that its failure does not stop the upgrade. No operator is there to fix it, and a lagging validator is penalised. */
function backupIfPossible({ watch }: Watching, backUp: Precaution, signal: AbortSignal): Precaution {
  return async (facts) => {
    try {
      await backUp(facts)
    } catch (error) {
      signal.throwIfAborted()
      const text = firstLine(describeError((error instanceof Error && error.cause) || error).message)
      watch.announce({ type: 'release', severity: 'warning', title: 'The upgrade goes on without its backup.', text })
    }
  }
}

async function reportEnd(
  { target, clock, watch, words }: Watching,
  { prepared, release }: { readonly prepared: PreparedUpgrade; readonly release: Release },
  signal: AbortSignal,
): Promise<void> {
  const { height, rendered } = prepared
  const subject = `The upgrade at height ${height}`
  if (release.status !== 'deployed') {
    const text = `${firstLine(paragraphOf(release) ?? '')}\nNext: ${words.windlass(`history ${release.number}`)}`
    watch.announce({ type: 'release', severity: 'critical', title: `${subject} has failed.`, text })
    return
  }
  const context = { target, clock, signal }
  const chains = await observeChains({ ...context, rendered, observation: await target.observe({ signal }) })
  const votes = await firstVotes(context, chains, height)
  const isVoting = votes.every((vote) => vote.height !== undefined)
  const next = isVoting ? 'move the new program to its component, and remove `upgrade`' : words.windlass('diagnose')
  watch.announce({
    type: 'release',
    severity: isVoting ? 'info' : 'critical',
    title: `${subject} is done${isVoting ? '' : ', but a validator does not vote'}.`,
    text: [...votes.map(voteInWords), `Next: ${next}`].join('\n'),
  })
}
