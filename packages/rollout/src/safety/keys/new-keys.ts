import { keysInWords } from '@windlass/facts/validator-key'
import type { Situation } from '../situation.ts'

/** Names the keys that the validators of Ethereum gain and lose, since a folder changes without the stack file. */
export function changedKeyWarnings({ wanted, deployed }: Situation): readonly string[] {
  return wanted
    .filter(({ slashingHistory, signs }) => slashingHistory && signs === 'yes')
    .flatMap(({ id, name, keys }) => {
      const before = deployed.find((holder) => holder.id === id)?.keys ?? []
      const [added, dropped] = [
        keys.filter((key) => !before.includes(key)),
        before.filter((key) => !keys.includes(key)),
      ]
      return [
        ...(added.length > 0 ? [`${name} begins to sign with ${keysInWords(added)}.`] : []),
        ...(dropped.length > 0 ? [`${name} no longer signs with ${keysInWords(dropped)}.`] : []),
      ]
    })
}
