import { CodedError } from '@windlass/errors/coded-error'
import { latestRelease } from '@windlass/rollout/history'
import type { ReleaseRule } from '@windlass/rollout/release-context'
import { renamedAndChanged } from '@windlass/rollout/renamed-nodes'
import { forgottenName } from '@windlass/stack/former-name'
import { type Stack, stackSchema } from '@windlass/stack/stack'

/** Refuses a release that would part a renamed component from its data. */
export function renameRule(stack: Stack): ReleaseRule {
  return {
    riskOf({ releases, rendered, current }) {
      const latest = stackSchema.safeParse(latestRelease(releases)?.description).data
      const forgotten = latest?.name === stack.name ? forgottenName(stack, latest) : undefined
      if (forgotten !== undefined) {
        const { name, continued, original } = forgotten
        return refusal(
          `The data, outputs and backups of ${continued} have its first name, ${original}, so ${name} would start without them.`,
          `Set \`formerName: ${original}\` for ${name}, and keep that line. To leave them behind, set \`formerName: ${name}\`.`,
        )
      }
      const changed = current && renamedAndChanged(rendered, current.rendered)
      if (changed !== undefined)
        return refusal(
          `${changed.from} would be renamed to ${changed.to} and changed at once, so its nodes could not be checked first.`,
          'Deploy this rename alone, and then the other changes.',
        )
      return undefined
    },
  }
}

function refusal(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_RENAME_REFUSED', message, { hint: `Nothing was changed. ${hint}` })
}
