import type { ChangeHeading } from '../change/hold-locks.ts'
import type { Release } from '../records/release.ts'
import { commandOf, commandText } from '../store/command.ts'
import type { ReleaseIntent, WantedRelease } from './release/release-context.ts'
import { draftRelease, type RollOutOptions } from './release/roll-out.ts'
import { rerunEvent } from './release/rollback-jobs.ts'
import { releaseAdvice } from './release-advice.ts'

export type ReleaseOptions = RollOutOptions & Pick<ChangeHeading, 'command'>

/**
 * Returns the intent that deploys a release, or keeps the previous one on failure. Used by `up`, `deploy`, `set` and
 * `rollback`.
 */
export function releaseIntent(wanted: WantedRelease, options: ReleaseOptions = {}): ReleaseIntent {
  const { command } = options
  return {
    what: command ? commandText(command) : wanted.intent.kind,
    command,
    supersedes: true,
    draft: (changeContext, drafting) => draftRelease(changeContext, wanted, { ...options, ...drafting }),
    advise: (changeContext, ending, verdict) =>
      releaseAdvice(changeContext, {
        wanted,
        options,
        intent: releaseIntent(wanted, options),
        ending,
        verdict,
        rollbackTo,
      }),
    retry({ emit, clock }, { reruns = [] }) {
      if (reruns.length === 0) return undefined
      emit(rerunEvent(reruns, clock.nowMs()))
      return releaseIntent(wanted, { ...options, reruns: [...(options.reruns ?? []), ...reruns] })
    },
  }
}

/** Converts an earlier release into the desired state of a rollback. */
export function returnTo({ number, rendered, description, environment }: Release): WantedRelease {
  return { rendered, description, environment, intent: { kind: 'rollback', to: number } }
}

function rollbackTo(release: Release, restored?: readonly string[]) {
  return releaseIntent(returnTo(release), { restored, command: commandOf('rollback', release.number) })
}
