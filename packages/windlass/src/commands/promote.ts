import { systemClock } from '@windlass/facts/clock'
import { openCanaries } from '@windlass/rollout/abandoned-canary'
import type { ConsentFlags } from '@windlass/rollout/consent'
import { readRecentReleases } from '@windlass/rollout/history'
import { readStep, writeDecision } from '@windlass/rollout/traffic-decision'
import { type Execute, exitCode } from '../command.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { currentUser } from '../operate/procedure.ts'
import { withVerdictShown } from '../reporters/verdict-report.ts'
import { rollBackTarget } from './rollback.ts'

/** Lets a new version that is being tried go on to its next share of the requests. */
export const promote = decide('promote')

/** Ends the canary of a new version: all requests go back to the old one, and the release is rolled back, by this command if its own is gone. */
export const abort = decide('abort')

function decide(answer: 'promote' | 'abort'): Execute<RunningFlags & ConsentFlags> {
  return async (options, context) => {
    await using target = await openRunningTarget(options, context, answer)
    const stored = { records: target.records, signal: context.interruption.drain }
    const releases = await readRecentReleases(stored)
    const release = releases.at(-1)
    const step = await readStep(stored, release)
    const { component, percent } = step ?? {}
    const data = { target: target.description, release: release?.number, answer, component, percent }
    const failed = (...lines: readonly string[]) => ({ exitCode: exitCode.failed, data, lines })
    const isAbandoned = async () => (await target.lock.inspect(stored)) === undefined
    const rollBack = async () => {
      const flags = { release: undefined, dryRun: false, emergency: false, timeout: undefined }
      const { windlass } = commandWords(options, undefined, context)
      const result = withVerdictShown(await rollBackTarget({ ...options, ...flags }, context), windlass)
      return { ...result, data: { ...data, rollback: result.data } }
    }
    const openCanary = async () =>
      openCanaries(releases, await target.observe({ isQuick: true, signal: stored.signal }))[0]
    if (step === undefined) {
      // Its command was interrupted, or killed between two steps.
      if (answer === 'abort' && (await openCanary()) && (await isAbandoned())) return rollBack()
      return failed('No new version is being tried: there is nothing to decide.')
    }
    await writeDecision(stored, { release: step.release, gate: step.gate, answer, by: currentUser() })
    const deadlineMs = systemClock.nowMs() + (context.timeoutSeconds ?? Number.POSITIVE_INFINITY) * 1_000
    // The lock of a killed command expires only after a while: until then, only its answer shows that it runs.
    while ((await readStep(stored, release))?.gate === step.gate) {
      if (await isAbandoned()) {
        if (answer === 'abort') return rollBack()
        const since =
          (await openCanary())?.percent === undefined ? 'all requests were sent back' : `${component} keeps its share`
        return failed(
          `The command of release ${step.release} was killed at ${percent} % of requests, and ${since}.`,
          'Deploy again to continue, or use `windlass abort` to go back.',
        )
      }
      if (systemClock.nowMs() >= deadlineMs)
        return failed(
          `The decision is recorded, but release ${step.release} has not responded in time. See \`windlass status\`.`,
        )
      await systemClock.sleep({ ms: 1_000, signal: stored.signal })
    }
    const effect =
      answer === 'promote'
        ? `goes on from ${percent} % of requests to its next step`
        : `stops at ${percent} % of requests, and all go back to the old version`
    return { exitCode: exitCode.done, data, lines: [`release ${step.release} ${effect}`] }
  }
}
