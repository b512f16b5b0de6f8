import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { componentChange, componentNames } from '@windlass/rollout/component-state'
import { readHistory } from '@windlass/rollout/history'
import { presentRelease, readPresentRelease } from '@windlass/rollout/present-release'
import type { Release } from '@windlass/rollout/release'
import type { WantedRelease } from '@windlass/rollout/release-context'
import { type RollbackChoice, skippedReleases } from '@windlass/rollout/rollback-destination'
import { rollbackScope } from '@windlass/rollout/rollback-scope'
import { type RollbackState, rollbackState } from '@windlass/rollout/rollback-state'
import type { Stack } from '@windlass/stack/stack'
import { refuseUnknownComponents, withComponents } from '@windlass/stack/with-components'
import { refuseLaterFormats } from '@windlass/target/stored-record'
import type { OpenedTarget } from '../target/opened-target.ts'
import { withValuesOfOthers } from './edited-secrets.ts'
import { withAdoptedSecretsKept } from './kept-secrets.ts'
import { revertedSecrets, withReadersRestarted } from './later-secrets.ts'
import { renderDescription } from './render-description.ts'

interface ChoiceFlags {
  readonly emergency: boolean
  readonly keepSecrets?: boolean | undefined
  readonly component?: readonly string[] | undefined
}

interface Access {
  readonly target: OpenedTarget
  readonly signal: AbortSignal
}

/** Reads all that the destination of a rollback depends on. */
export async function readRollbackChoice(flags: ChoiceFlags, target: OpenedTarget, signal: AbortSignal) {
  const { component: only, keepSecrets: keepsSecrets, emergency: isEmergency } = flags
  const stored = { records: target.records, signal }
  const { releases, damaged } = await readHistory(stored)
  refuseLaterFormats(target.records)
  // Only in a cluster can other tools scale a service or edit a Secret.
  const observation = target.storedValues || keepsSecrets ? await target.observe({ isQuick: true, signal }) : undefined
  const choice = { releases, damaged, isEmergency, keepsSecrets, observation }
  if (only === undefined)
    return { ...choice, present: keepsSecrets && observation ? presentRelease(releases, observation) : undefined }
  const present = await readPresentRelease({ target, signal }, only)
  if (!present?.description)
    throw new CodedError('ROLLOUT_NO_DESTINATION', 'No known release runs, so there are no other components to keep.', {
      hint: 'Roll back without --component.',
    })
  refuseUnknownComponents(only, present.description, componentNames(...releases))
  return { ...choice, only, present }
}

/** Limits the undoing of the last release to its own components, if an unfinished release before it has changed others. */
export async function withinScope(
  choice: RollbackChoice,
  destination: Release,
  access: Access,
): Promise<{ readonly choice: RollbackChoice; readonly warnings: readonly string[] }> {
  const scope = rollbackScope(choice.releases, destination)
  const present = scope && (await readPresentRelease(access, scope.only))
  if (scope === undefined || !present?.description) return { choice, warnings: [] }
  const warnings = scope.spared
    .filter(({ component }) => componentChange(destination, present, component).hasOtherVersion)
    .map(
      ({ component, release }) =>
        `${component} stays as the unfinished release ${release} has left it. \`windlass rollback --component ${component}\` undoes that.`,
    )
  return { choice: { ...choice, only: scope.only, present }, warnings }
}

/** Returns what a rollback is to run. Its warnings say what does not go back. */
export async function wantedByRollback(
  choice: RollbackChoice,
  destination: Release,
  { target, signal }: Access,
): Promise<WantedRelease> {
  const { storedValues } = target
  const state = await rollbackState(choice, destination, {
    render: renderDescription,
    isValid,
    withSecretsOf: (later, earlier) => target.withSecretsOf(later, earlier, signal),
  })
  const { wanted } = state
  const applied = choice.releases.toReversed().flatMap(({ rendered }) => rendered.resources)
  const secrets = storedValues && choice.keepsSecrets !== false ? { applied, storedValues, signal } : undefined
  const digests = new Map(choice.observation?.resources.map(({ id, digest }) => [id, digest]))
  const inUse = applied.filter(({ id, digest }) => digests.get(id) === digest)
  const reverted = revertedSecrets(choice.releases, destination.number, wanted.only)
  const kept = secrets && { ...secrets, applied: [...inUse, ...reverted.later] }
  const adopted = choice.keepsSecrets
    ? withReadersRestarted(await withAdoptedSecretsKept(wanted, kept), reverted)
    : undefined
  const edited = secrets && (await withValuesOfOthers({ ...wanted, ...adopted }, secrets))
  const skipped = choice.number === undefined ? skippedReleases(choice, destination) : []
  const warnings = [...skipped, ...stayingNotes(state, destination.number, skipped), ...(edited?.warnings ?? [])]
  return { ...wanted, ...adopted, ...edited, warnings, keepsSecrets: choice.keepsSecrets }
}

function isValid(stack: Stack): boolean {
  try {
    withComponents({ stack, components: stack.components })
    return true
  } catch (error) {
    if (isCodedError(error)) return false
    throw error
  }
}

/** Names the sizes and secrets that differ from those of the destination, unless a skipped release explains them. */
function stayingNotes({ staying }: RollbackState, number: number, skipped: readonly string[]): readonly string[] {
  const isExplained = (words: string) => skipped.some((note) => note.includes(words))
  return staying.flatMap(({ component, sizes, hasOtherSecrets }) => [
    ...sizes
      .filter(({ setting }) => setting === 'replicas' && !isExplained(`scale ${component} `))
      .map(
        ({ from, to }) =>
          `${component} stays at ${to} replicas. \`windlass scale ${component} ${from}\` returns to those of release ${number}.`,
      ),
    ...(hasOtherSecrets && !isExplained(`--component ${component} `)
      ? [`${component} keeps its present secrets. With --keep-secrets=false, it gets those of release ${number}.`]
      : []),
  ])
}
