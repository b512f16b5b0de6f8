import { CodedError } from '@windlass/errors/coded-error'
import { latestRelease } from '@windlass/rollout/history'
import type { Precondition } from '@windlass/rollout/release-context'
import { originalNameOf } from '@windlass/stack/former-name'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'

/** Refuses a release that would part a renamed component from its data. Throws `WINDLASS_RENAME_REFUSED`. */
export function renamePrecondition(stack: Stack): Precondition {
  return ({ releases, rendered, current }) => {
    const latest = stackSchema.safeParse(latestRelease(releases)?.description).data
    if (latest?.name === stack.name) refuseForgottenName(stack, latest)
    if (current !== undefined) refuseChangedNodes(rendered, current.rendered)
  }
}

/** The stack file itself has to keep the first name, because a restore on another machine has no history to find it in. */
function refuseForgottenName(stack: Stack, latest: Stack): void {
  for (const [name, { formerName }] of Object.entries(stack.components)) {
    // A user corrects a wrong `formerName` by setting it to the component's own name.
    if (formerName === name) continue
    const continued = originalNameOf(stack, name)
    const original = originalNameOf(latest, continued)
    if (original === continued) continue
    throw refusal(
      `The data, outputs and backups of ${continued} have its first name, ${original}, so ${name} would start without them.`,
      `Set \`formerName: ${original}\` for ${name}, and keep that line. To leave them behind, set \`formerName: ${name}\`.`,
    )
  }
}

/** The checks before an update ask the nodes by the name of their component, which they get only with the release. */
function refuseChangedNodes(wanted: Rendered, running: Rendered): void {
  for (const { component, resource, rolling } of wanted.workloads) {
    const [before, after] = [running, wanted].map(({ resources }) => resources.find(({ id }) => id === resource))
    const wasChain = running.workloads.some((one) => one.resource === resource && one.rolling.kind === 'one-at-a-time')
    if (rolling.kind !== 'one-at-a-time' || !wasChain || before === undefined) continue
    if (before.component === component || before.digest === after?.digest) continue
    throw refusal(
      `${before.component} would be renamed to ${component} and changed at once, so its nodes could not be checked first.`,
      'Deploy this rename alone, and then the other changes.',
    )
  }
}

function refusal(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_RENAME_REFUSED', message, { hint: `Nothing was changed. ${hint}` })
}
