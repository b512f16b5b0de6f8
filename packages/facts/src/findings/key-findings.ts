import { elapsedText } from '@windlass/interfaces/duration-text'
import { alikeKeys, groupInWords, isPunished, keysInWords, type ValidatorKey } from '../keys/validator-key.ts'
import type { ObservedChain } from './ask-chains.ts'
import type { KeyReport } from './ask-keys.ts'
import type { Detected, FindingOf, NodeFinding } from './node-finding.ts'

interface KeyContext {
  readonly validators?: KeyReport | undefined
  readonly chains?: readonly ObservedChain[] | undefined
  /** These components were stopped on purpose, so their keys are expected to miss duties. */
  readonly stopped?: readonly string[] | undefined
}

/** Adds the problems of keys to those of their nodes. The word of the chain replaces the guess why a node has lost its power. */
export function withKeyFindings<Other extends Detected<FindingOf<string>>>(
  ofNodes: readonly Other[],
  { validators, chains = [], stopped = [] }: KeyContext,
): readonly (Other | NodeFinding)[] {
  const { keys = [], unreadable = [] } = validators ?? {}
  const specOf = (component: string) => chains.find((chain) => chain.component === component)?.spec
  const lostPower = ofNodes.filter(({ cause }) => cause === 'power-lost')
  const states = alikeKeys(keys.filter(({ state }) => state !== 'active')).map((group): NodeFinding => {
    const [key] = group
    const { component, replica } = key
    const hadPower = lostPower.some((one) => one.replica === replica)
    const isRetired = replica !== undefined && specOf(component)?.custom?.signs === false && !hadPower
    const found = { component, replica, facts: groupInWords(group), suspects: [] }
    if (isRetired || !(isPunished(key) || key.state === 'jailed'))
      return { ...found, cause: 'key-idle', state: 'healthy' }
    if (isPunished(key)) return { ...found, cause: 'key-slashed' }
    return { ...found, cause: 'key-jailed', occurrence: key.jailedUntilMs, likely: stopAsCause(key) }
  })
  const isExplained = (one: Other) =>
    lostPower.includes(one) && states.some(({ replica, cause }) => replica === one.replica && cause !== 'key-idle')
  const attesting = keys.filter(
    ({ component, duties }) => duties?.kind === 'attestations' && !stopped.includes(component),
  )
  const missed = [
    ...keys.flatMap(foreignVotes),
    ...keys.flatMap(missedBlocks),
    ...[...Map.groupBy(attesting, ({ component }) => component)].flatMap(([name, own]) =>
      missedAttestations(name, own),
    ),
  ]
  return [
    ...states,
    ...keys.flatMap(duplicateVotes),
    ...ofNodes.filter((one) => !isExplained(one)),
    ...missed.map((one) =>
      specOf(one.component ?? '')?.external ? { ...one, isDeployedByOthers: true, suspects: [] } : one,
    ),
    ...unreadable.map((component): NodeFinding => {
      const facts = `the duties of the keys of ${component} were not seen: no node that is in sync says them`
      return { cause: 'not-seen', state: 'healthy', component, facts }
    }),
  ]
}

/** Reports evidence against a key that the chain has not punished for it. */
function duplicateVotes(key: ValidatorKey): readonly NodeFinding[] {
  const { component, replica, state, duplicateVoteHeight } = key
  if (!duplicateVoteHeight || state !== 'active') return []
  return [{ cause: 'key-slashed', component, replica, facts: groupInWords([key]), suspects: [] }]
}

/** Notes a key that has moved. That is how a spare takes over, so it is no fault. */
function foreignVotes({ component, replica, votesElsewhere }: ValidatorKey): readonly NodeFinding[] {
  const facts = `the key of the stopped ${replica} votes elsewhere, so ${replica} must not start with it`
  return votesElsewhere ? [{ cause: 'key-shared', state: 'healthy', component, replica, facts, suspects: [] }] : []
}

function stopAsCause({ replica, isStopped }: Pick<ValidatorKey, 'replica' | 'isStopped'>): string | undefined {
  return isStopped ? `It is stopped. Unless its key has moved, run \`windlass start ${replica}\`.` : undefined
}

/** The restart of any release costs blocks, and that of a rollback would cost more. So no release is a suspect. */
function missedBlocks({ component, id, replica, isStopped, duties, allowance }: ValidatorKey): readonly NodeFinding[] {
  if (duties?.kind !== 'blocks' || !(duties.isFailing || duties.signsAgain)) return []
  const { done, missed } = duties
  const record = `${replica ?? `the key ${keysInWords([id])}`} has missed ${missed} of the last ${done + missed} blocks`
  if (duties.signsAgain) {
    const facts = `${record}, and signs again`
    return [{ cause: 'blocks-missed', state: 'healthy', component, replica, subject: id, facts, suspects: [] }]
  }
  const outlook =
    allowance && `. The chain allows ${allowance.misses} more, so it can be jailed in ${elapsedText(allowance.leftMs)}`
  const state = allowance && allowance.misses <= missed ? 'unhealthy' : undefined
  return [
    {
      cause: 'blocks-missed',
      state,
      component,
      replica,
      subject: id,
      facts: record + (outlook ?? ''),
      likely: stopAsCause({ replica, isStopped }),
      suspects: [],
    },
  ]
}

/** Among many keys, chance makes one fail now and then. */
const usualFailingShare = 0.1

function missedAttestations(component: string, keys: readonly ValidatorKey[]): readonly NodeFinding[] {
  const failing = keys.filter(({ duties }) => duties?.isFailing).map(({ id }) => id)
  if (failing.length === 0) return []
  const facts = `${component} misses the attestations of ${failing.length} of ${keys.length} keys: ${keysInWords(failing)}`
  const state = failing.length > usualFailingShare * keys.length ? undefined : 'healthy'
  return [{ cause: 'duties-missed', state, component, facts }]
}
