import type { Withheld } from './alert.ts'

/** What is known about a finding. The costly facts are functions, because most findings never get far enough to need them. */
export interface Standing {
  readonly isOverLimit: boolean
  /** Whether the guard of the user's money has found a loss that neither a label nor an earlier alert covers. */
  readonly isGuarded: boolean
  readonly isFurtherTheft: boolean
  readonly isHabit: boolean
  readonly isLabelled: () => boolean
  readonly isRepeat: () => boolean
}

export interface Ruling {
  /** The case as the manual names it. */
  readonly when: string
  readonly applies: (standing: Standing) => boolean
  readonly outcome: 'raise' | 'withhold' | 'compete'
  /** The reason that is counted if no alert is raised. */
  readonly reason: Withheld['reason']
}

const otherwise: Ruling = { when: 'anything else', applies: () => true, outcome: 'compete', reason: 'budget' }

/** Which rule wins: the first row that applies decides what becomes of a finding. */
export const precedence: readonly Ruling[] = [
  { when: 'it crosses a daily limit', applies: (one) => one.isOverLimit, outcome: 'raise', reason: 'budget' },
  {
    when: 'it is a new or worse loss of your address',
    applies: (one) => one.isGuarded,
    outcome: 'raise',
    reason: 'budget',
  },
  { when: 'a `benign` label covers it', applies: (one) => one.isLabelled(), outcome: 'withhold', reason: 'label' },
  { when: 'it continues a reported theft', applies: (one) => one.isFurtherTheft, outcome: 'raise', reason: 'budget' },
  { when: 'it repeats an earlier alert', applies: (one) => one.isRepeat(), outcome: 'withhold', reason: 'repeat' },
  {
    when: 'a model has found a habit of the sender',
    applies: (one) => one.isHabit,
    outcome: 'withhold',
    reason: 'budget',
  },
  otherwise,
]

export function rulingOn(standing: Standing): Ruling {
  return precedence.find(({ applies }) => applies(standing)) ?? otherwise
}

/** Returns whether a row that raises an alert applies, so that the budget must make room. An earlier row may still withhold it. */
export function needsRoom(standing: Standing): boolean {
  return precedence.some(({ outcome, applies }) => outcome === 'raise' && applies(standing))
}
