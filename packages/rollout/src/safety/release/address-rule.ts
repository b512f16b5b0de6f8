import { CodedError, refusalOf } from '@windlass/errors/coded-error'
import { withNewPasswordInAddress } from '@windlass/stack/backups'
import type { Stack } from '@windlass/stack/stack'
import type { StackRule } from './release-facts.ts'

/** Throws `WINDLASS_PASSWORD_IN_ADDRESS` for such a destination of copies, unless the `running` stack has it already. */
export function refusePasswordInAddress(stack: Stack, running?: Stack): void {
  const [name] = withNewPasswordInAddress(stack, running)
  if (name === undefined) return
  throw new CodedError(
    'WINDLASS_PASSWORD_IN_ADDRESS',
    `The destination of the copies of ${name} contains a password.`,
    {
      hint: 'Everyone who may read pods would see it. Remove it from `to`, and set restic-rest-username and restic-rest-password under `secrets`.',
    },
  )
}

export const addressRule: StackRule = {
  exempts: ['rollback'],
  riskOf: ({ stack, releases }) =>
    refusalOf(() => refusePasswordInAddress(stack, releases.findLast(isGood)?.description)),
}

function isGood({ status }: { readonly status: string }): boolean {
  return status === 'deployed' || status === 'applied'
}
