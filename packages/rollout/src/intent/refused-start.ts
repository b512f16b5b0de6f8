import { blocksInWords, contradictedBlocksIn, copyNames } from '@windlass/interfaces/block-removal'
import type { ProposedStep } from '../change/intent.ts'
import type { Evidence } from '../findings/collect-evidence.ts'
import { type Command, commandOf, commandText } from '../store/command.ts'
import { flagOf } from '../store/consent.ts'

/** Explains the choice after Windlass's own node has refused to start on blocks that contradict its genesis. */
export function refusedStartAdvice(
  { diagnosis }: Evidence,
  command: Command = commandOf('deploy'),
): readonly ProposedStep[] {
  const contradicted = contradictedBlocksIn(JSON.stringify(diagnosis))
  if (contradicted === undefined) return []
  const sentences = [
    `the new genesis contradicts ${blocksInWords(contradicted.from, contradicted.to)}, and no peer could be asked.`,
    `Unless the network has a chain with that genesis, they would be lost for everybody, except for the copy ${copyNames.rewind}: choose a height above the head of every member.`,
    `Only if the other members already run it: \`windlass ${commandText(command)} ${flagOf('consensus-risk')}\``,
  ]
  return [{ kind: 'person', task: sentences.join(' ') }]
}
