import { CodedError } from '@windlass/errors/coded-error'
import { forgottenName } from '@windlass/stack/former-name'
import type { Rendered } from '@windlass/target/resource'
import { latestRelease } from '../../records/history.ts'
import type { StackRule } from './release-facts.ts'

/** Refuses a release that would part a renamed component from its data. */
export const renameRule: StackRule = {
  exempts: ['rollback'],
  riskOf({ stack, releases, rendered, current }) {
    const latest = latestRelease(releases)?.description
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

function refusal(message: string, hint: string): CodedError {
  return new CodedError('WINDLASS_RENAME_REFUSED', message, { hint: `Nothing was changed. ${hint}` })
}

/**
 * Finds a chain that would be renamed and changed at once. Its nodes could not be checked before the update, because the
 * checks ask them by the name of their component, which they get only with the release.
 */
function renamedAndChanged(
  wanted: Rendered,
  running: Rendered,
): { readonly from: string; readonly to: string } | undefined {
  for (const { component, resource, rolling } of wanted.workloads) {
    const [before, after] = [running, wanted].map(({ resources }) => resources.find(({ id }) => id === resource))
    const wasChain = running.workloads.some((one) => one.resource === resource && one.rolling.kind === 'one-at-a-time')
    if (rolling.kind !== 'one-at-a-time' || !wasChain || before === undefined) continue
    if (before.component !== component && before.digest !== after?.digest)
      return { from: before.component, to: component }
  }
  return undefined
}

/** Refuses to replace a running stack by one with another name: a target holds only one release. */
export const sameStackRule: StackRule = {
  exempts: ['rollback'],
  riskOf({ stack, current }) {
    if (current?.description === undefined) return undefined
    const running = current.description
    if (running.name === stack.name) return undefined
    return new CodedError('WINDLASS_OTHER_STACK', `The stack ${running.name} is running here, not ${stack.name}.`, {
      hint: 'Stop it with `windlass down` first, or choose another directory for this one with --home.',
    })
  },
}
