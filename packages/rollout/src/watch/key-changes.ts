import { alikeKeys, groupInWords, isPunished, type ValidatorKey } from '@windlass/facts/validator-key'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import type { CommandWords } from '../findings/advice.ts'
import { chainCauses } from '../findings/chain-causes.ts'

/**
 * Reports changes of key state, and updates `known`. A permanent state is reported once instead of opening an incident that could never
 * close. Jail is temporary, so it gets an incident.
 */
export function keyChanges(
  known: Record<string, string>,
  keys: readonly ValidatorKey[],
  words: CommandWords,
): readonly Omit<WatchEvent, 'id' | 'atMs'>[] {
  const nameOf = ({ component, id }: ValidatorKey) => `${component} ${id.slice(0, 18)}`
  const changed = keys.filter((key) => {
    const before = known[nameOf(key)]
    if (before === stateOf(key)) return false
    // Do not report a recovery just because the duplicate vote is no longer in the recent blocks.
    if (before === 'voted-twice' && stateOf(key) === 'active') return false
    return (
      hasSignedTwice(key) ||
      stateOf(key) === 'elsewhere' ||
      (before !== undefined && before !== 'jailed' && key.state !== 'jailed')
    )
  })
  for (const key of keys) known[nameOf(key)] = stateOf(key)
  return alikeKeys(changed).map((group) => {
    const [key] = group
    const title = `${groupInWords(group).replace('the', 'The')}.`
    const text = `Likely cause: ${chainCauses['key-slashed'].likely}\nNext: ${words.windlass('diagnose')}`
    if (hasSignedTwice(key)) return { type: 'problem', severity: 'critical', title, text }
    if (key.votesElsewhere)
      return { type: 'watcher', severity: 'warning', title, text: `Stop that signer before you start ${key.replica}.` }
    // An exit deserves a warning, because it may have been requested with a stolen key.
    const isLoss = key.state === 'exiting' || key.state === 'inactive'
    return { type: 'watcher', severity: isLoss ? 'warning' : 'info', title, text: '' }
  })
}

function stateOf({ state, votesElsewhere, duplicateVoteHeight }: ValidatorKey): string {
  if (state !== 'active') return state
  if (duplicateVoteHeight) return 'voted-twice'
  return votesElsewhere ? 'elsewhere' : state
}

function hasSignedTwice(key: ValidatorKey): boolean {
  return isPunished(key) || stateOf(key) === 'voted-twice'
}
