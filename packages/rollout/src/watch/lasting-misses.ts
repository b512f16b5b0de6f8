import { keysInWords, type ValidatorKey } from '@windlass/facts/validator-key'
import { elapsedText } from '@windlass/interfaces/duration-text'
import type { CommandWords } from '../findings/advice.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import type { Trouble } from './troubles.ts'

/** The default of `upgrade.resumeSeconds`. */
const defaultResumeMs = 120_000
/** A longer gap between two blocks was a halt, in which a key misses nothing. */
const longestBlockMs = 60_000
/** The height and the counter of misses are read one after the other, so they may differ by this many blocks. */
const skewBlocks = 2

interface Reading {
  readonly height: number
  readonly missed: number
  readonly atMs: number
}

/** A run of blocks that a key has missed. */
interface Run {
  readonly first: Reading
  readonly last: Reading
  /** For how long the network has advanced in it. */
  readonly missedMs: number
}

/**
 * Finds the CometBFT validators that have missed every block for longer than a restart or an upgrade may take. One snapshot cannot tell
 * that until a key has used a tenth of its allowance, which takes hours on most chains.
 */
export class LastingMisses {
  readonly #runs = new Map<string, Run>()

  /** Takes each snapshot in turn. No running change excuses the troubles that it returns. */
  follow({ atMs, validators, chains = [] }: ReleaseSnapshot, words: CommandWords): readonly Trouble[] {
    return (validators?.keys ?? []).flatMap((key) => {
      const { component, id, duties, isStopped } = key
      const height = validators?.networkHeights?.[component]
      if (duties?.kind !== 'blocks' || height === undefined || isStopped) {
        this.#runs.delete(id)
        return []
      }
      const run = continued(this.#runs.get(id), { height, missed: duties.missed, atMs })
      this.#runs.set(id, run)
      const { spec } = chains.find((chain) => chain.component === component) ?? {}
      const isOverdue = run.missedMs >= (spec?.custom?.halt?.resumeMs ?? defaultResumeMs)
      const missed = run.last.missed - run.first.missed
      return isOverdue && missed > skewBlocks ? troubleOf(key, missed, words) : []
    })
  }
}

function continued(run: Run | undefined, reading: Reading): Run {
  if (run === undefined || reading.height - run.first.height > reading.missed - run.first.missed + skewBlocks)
    return { first: reading, last: reading, missedMs: 0 }
  if (reading.height <= run.last.height) return run
  const blockMs = reading.atMs - run.last.atMs
  return { ...run, last: reading, missedMs: run.missedMs + (blockMs > longestBlockMs ? 0 : blockMs) }
}

function troubleOf({ component, id, replica, allowance }: ValidatorKey, missed: number, words: CommandWords): Trouble {
  const outlook = allowance ? ` It can be jailed in ${elapsedText(allowance.leftMs)}.` : ''
  return {
    key: [component, 'lasting-misses', id].join(' '),
    component,
    isCritical: true,
    urgency: 'certain',
    isEffect: true,
    facts: `${replica ?? `The key ${keysInWords([id])}`} has missed ${missed} blocks in a row while its network advances.${outlook}`,
    likely: 'It is down, hangs, or still migrates its data after an upgrade.',
    next: words.windlass(replica === undefined ? 'diagnose' : `logs ${replica}`),
  }
}
