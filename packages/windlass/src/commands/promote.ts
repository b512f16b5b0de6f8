import { systemClock } from '@windlass/rollout/clock'
import { readRecentReleases } from '@windlass/rollout/history'
import { readStep, writeDecision } from '@windlass/rollout/traffic-decision'
import { type Execute, exitCode } from '../command.ts'
import { currentUser } from '../release/confirmations.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'

/** Lets a new version that is being tried go on to its next share of the requests. */
export const promote = decide('promote')

/** Ends the trial of a new version: all requests go back to the old one, and the release is rolled back. */
export const abort = decide('abort')

function decide(answer: 'promote' | 'abort'): Execute<RunningFlags> {
  return async (options, context) => {
    await using target = await openRunningTarget(options, context, answer)
    const stored = { records: target.records, signal: context.interruption.drain }
    const release = (await readRecentReleases(stored)).at(-1)
    const step = await readStep(stored, release)
    const { component, percent } = step ?? {}
    const data = { target: target.description, release: release?.number, answer, component, percent }
    if (step === undefined)
      return { exitCode: exitCode.failed, data, lines: ['No new version is being tried: there is nothing to decide.'] }
    await writeDecision(stored, { release: step.release, gate: step.gate, answer, by: currentUser() })
    // The lock of a killed command expires only after a while: until then, only its answer shows that it runs.
    while ((await readStep(stored, release))?.gate === step.gate) {
      const lines = [
        `The command of release ${step.release} was killed at ${percent} % of requests, and ${component} keeps its share.`,
        'Deploy again to continue, or use `windlass rollback` to go back.',
      ]
      if ((await target.lock.inspect(stored)) === undefined) return { exitCode: exitCode.failed, data, lines }
      await systemClock.sleep({ ms: 1_000, signal: stored.signal })
    }
    const effect =
      answer === 'promote'
        ? `goes on from ${percent} % of requests to its next step`
        : `stops at ${percent} % of requests, and all go back to the old version`
    return { exitCode: exitCode.done, data, lines: [`release ${step.release} ${effect}`] }
  }
}
