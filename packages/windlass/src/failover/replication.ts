import { type CheckResult, fails, passes, warns } from '@windlass/cluster/check-result'
import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { systemClock } from '@windlass/facts/clock'
import { durationText } from '@windlass/interfaces/duration-text'
import { objectNameOf } from '@windlass/render/object/context'
import { originalNameOf } from '@windlass/stack/former-name'
import type { ActiveForm, Steps } from './standby.ts'

const answerMs = 30_000

/** Checks how far each database with its own replication is behind in a standby. */
export function checkReplication(standby: ActiveForm, signal: AbortSignal): Promise<readonly CheckResult[]> {
  const checks = Object.entries(standby.stack.failover?.replicated ?? {}).map(
    async ([component, { maxLagSeconds }]) => {
      const judge = (lagMs: number) => {
        const behind = `${durationText(lagMs)} behind, of ${durationText(maxLagSeconds * 1_000)} allowed`
        return lagMs > maxLagSeconds * 1_000
          ? warns(behind, `See \`windlass logs ${component}\` there.`)
          : passes(behind)
      }
      const outcome = await readLagMs(standby, component, signal).then(judge, (error: unknown) => {
        signal.throwIfAborted()
        const { message, hint } = describeError(error)
        return fails(message, hint)
      })
      return { id: 'replication', title: component, component, ...outcome }
    },
  )
  return Promise.all(checks)
}

/**
 * The time of the data of each database with its own replication, once none is older than `wantedMs`. Throws
 * `WINDLASS_NOT_FOLLOWING`.
 */
export function untilReplicated(standby: ActiveForm, wantedMs: number, { signal, say }: Steps) {
  const waits = Object.entries(standby.stack.failover?.replicated ?? {}).map(async ([component, { maxLagSeconds }]) => {
    if (wantedMs > 0) say(`${standby.name}: waiting for the replication of ${component}`)
    for (;;) {
      const askedMs = Date.now()
      const atMs = askedMs - (await readLagMs(standby, component, signal))
      if (atMs >= wantedMs) return { component, atMs }
      if (askedMs > wantedMs + maxLagSeconds * 1_000)
        throw notFollowing(standby, component, `its data is of ${new Date(atMs).toISOString()}`)
      await systemClock.sleep({ ms: 1_000, signal })
    }
  })
  return Promise.all(waits)
}

async function readLagMs(standby: ActiveForm, container: string, signal: AbortSignal): Promise<number> {
  const { stack, place } = standby
  const command = stack.failover?.replicated?.[container]?.lag ?? []
  const pod = `${objectNameOf(stack, container)}-0`
  const limit = AbortSignal.any([signal, AbortSignal.timeout(answerMs)])
  const output = (await place.runCommand({ pod, container: originalNameOf(stack, container), command }, limit)).trim()
  if (output === '' || !Number.isFinite(Number(output)))
    throw notFollowing(standby, container, '`lag` has printed no number of seconds')
  return Math.max(0, Math.ceil(Number(output) * 1_000))
}

function notFollowing({ name }: ActiveForm, component: string, reason: string): CodedError {
  return new CodedError(
    'WINDLASS_NOT_FOLLOWING',
    `${component} in ${name} does not follow the active one: ${reason}.`,
    {
      hint: 'Repair its replication. A database that was promoted must be set up as a replica again.',
    },
  )
}
