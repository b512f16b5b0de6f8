import { CodedError } from '@windlass/errors/coded-error'
import { maySign } from '@windlass/interfaces/signing'
import type { AttachedCommand } from '@windlass/local/run-program'
import { brokenOffRelease, expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import { withLock } from '@windlass/rollout/with-lock'
import type { Holder } from '@windlass/target/claim'
import { hasCondition } from '@windlass/target/condition'
import { holdersOf } from '@windlass/target/holders-of'
import { type CommandContext, usageError } from '../command.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { procedureOf } from './procedure.ts'

/**
 * Creates a one-off container of a compose service, under the lock, and returns what runs it. A service that may sign must be
 * stopped, because the command could use its key. Throws `WINDLASS_SIGNER_RUNS`.
 */
export async function prepareOneOff(
  target: OpenedTarget,
  { component: name, command }: { readonly component: string; readonly command: readonly string[] },
  context: CommandContext,
): Promise<AttachedCommand> {
  const { oneOff, records } = target
  if (oneOff === undefined) throw usageError('--new is for compose services on this machine.', 'Leave it out.')
  const task = async (signal: AbortSignal) => {
    const { resources } = await target.observe({ isQuick: true, signal })
    const releases = await readRecentReleases({ records, signal })
    const holders = [brokenOffRelease(releases), expectedRelease(releases)].flatMap((release) =>
      release ? holdersOf(release) : [],
    )
    const replicasOf = ({ addresses }: Holder) =>
      addresses.flatMap((claim) => (claim.kind === 'replica' ? claim.name : []))
    const named = holders.filter(
      (holder) => holder.name === name || replicasOf(holder).some((one) => one === name || one === `${name}-0`),
    )
    const replicas = named.flatMap(replicasOf)
    const replica = replicas.includes(name) ? name : replicas[0]
    if (replica === undefined)
      throw usageError(
        `The release has no service \`${name}\`.`,
        'For a service of another profile, use `docker compose run --rm --no-deps SERVICE`.',
      )
    const isExclusive = named.some(({ signs }) => maySign(signs))
    const running = resources
      .flatMap((resource) => resource.replicas)
      .find((one) => replicas.includes(one.name) && !hasCondition(one, 'completed'))
    if (isExclusive && running)
      throw new CodedError('WINDLASS_SIGNER_RUNS', `${name} may sign, and a second container would have its key.`, {
        hint: `Run \`windlass stop ${running.name}\` first, or leave out --new. If it holds no key, set \`signs: false\`.`,
      })
    return oneOff({ replica, command, isExclusive })
  }
  using reporter = chooseReporter(context)
  return await withLock({ ...procedureOf('exec', target, context, reporter), task })
}
