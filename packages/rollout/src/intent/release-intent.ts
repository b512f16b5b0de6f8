import type { Release } from '../records/release.ts'
import { commandOf, commandText } from '../store/command.ts'
import { gatherFacts } from './release/gather-facts.ts'
import { planFromState } from './release/plan-from-state.ts'
import type { ReleaseIntent, ReleaseOptions, WantedRelease } from './release/release-context.ts'
import { releaseAdvice } from './release-advice.ts'

/** Returns the intent that `runRelease` carries out. */
export function releaseIntent(wanted: WantedRelease, options: ReleaseOptions = {}): ReleaseIntent {
  const { command, reruns = [] } = options
  const intent: ReleaseIntent = {
    what: command ? commandText(command) : wanted.intent.kind,
    command,
    supersedes: true,
    isDeploy: wanted.intent.kind !== 'rollback',
    wanted,
    options,
    draft: async (changeContext, drafting) => planFromState(await gatherFacts(changeContext, intent, drafting)),
    advise: (changeContext, ending, verdict) => releaseAdvice(changeContext, { intent, ending, verdict, rollbackTo }),
    withReruns: (components) => releaseIntent(wanted, { ...options, reruns: [...reruns, ...components] }),
  }
  return intent
}

/** Converts an earlier release into the desired state of a rollback. */
export function returnTo({ number, rendered, description, environment }: Release): WantedRelease {
  return { rendered, description, environment, intent: { kind: 'rollback', to: number } }
}

function rollbackTo(release: Release, restored?: readonly string[]) {
  return releaseIntent(returnTo(release), { restored, command: commandOf('rollback', release.number) })
}
