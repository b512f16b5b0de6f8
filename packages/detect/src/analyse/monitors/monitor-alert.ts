import { severities } from '../../store/severity.ts'
import type { Outcome } from '../alert.ts'
import { detailsOf } from '../alert-details.ts'
import type { Assets } from '../history/assets.ts'
import { withExpectedRecipients } from '../next-steps.ts'
import { limitMatches } from './match-details.ts'
import type { Match } from './monitors.ts'

const detector = 'monitor'
const nextSteps: Readonly<Record<string, string>> = {
  balance: 'Check whether this balance is expected, and fund the address if it is too low.',
  failed: 'Check whether the caller is yours, and remove the cause before it tries again.',
  revert: 'Find out why the view reverts: the monitor cannot check its result until it works again.',
  silence: 'Check the keeper or service that should have acted.',
}
const maxSentences = 6

/**
 * Joins the matches of monitors with the alert of a detector: a transaction has one alert, of the highest severity. It goes into
 * a summary only if all its matches are folded and it is no known attack.
 */
export function withMatches({ alert, withheld }: Outcome, all: readonly Match[], assets: Assets): Outcome {
  const rankOf = ({ severity }: Pick<Match, 'severity'>) => severities.indexOf(severity)
  const matches = all.toSorted((one, other) => rankOf(other) - rankOf(one))
  const [worst] = matches
  if (worst === undefined) return { alert, withheld }
  // A model only says that the transaction is unusual.
  const found = alert !== undefined && rankOf(alert) > 0 ? alert : undefined
  const details = [...matches.map((match) => detailsOf(match, assets)), ...(found ? [found] : [])]
  const sentences = matches.slice(0, maxSentences).map(({ text }) => `${text}.`)
  if (matches.length > maxSentences) sentences.push(`${matches.length - maxSentences} more matches.`)
  const monitors = [...new Set(matches.map(({ monitor }) => monitor))]
  const amounts = distinct(
    details.flatMap((one) => one.amounts ?? []),
    ({ token }) => token,
  )
  const addresses = details.flatMap((one) => one.addresses ?? [])
  // Events and views take the sender for the caller, but a matched inner call shows the actual one.
  const callers = new Set(matches.flatMap((match) => match.details).flatMap(({ caller }) => caller ?? []))
  const indirectSender =
    callers.size > 0 ? addresses.find(({ address, role }) => role === 'sender' && !callers.has(address)) : undefined
  const conditions = matches.flatMap(({ condition }) => condition ?? [])
  const isAttackWorse = found !== undefined && rankOf(found) > rankOf(worst)
  const nextStep = isAttackWorse ? found.nextStep : nextStepOf(worst)
  const isOutflow = matches.some((match) => match.details[0]?.kind === 'outflow')
  const joined = {
    severity: isAttackWorse ? found.severity : worst.severity,
    detector: isAttackWorse ? found.detector : detector,
    explanation: [...sentences, ...(found ? [found.explanation] : [])].join(' '),
    nextStep: isOutflow ? withExpectedRecipients(nextStep) : nextStep,
    own: [...new Set([...monitors, ...(alert?.own ?? [])])],
    monitors,
    isWorse: matches.some((match) => match.isWorse) || found?.isWorse,
    payments: alert?.payments,
    limit: alert?.limit,
    conditions: conditions.length > 0 ? conditions : undefined,
    ...limitMatches(matches.flatMap((match) => match.details)),
    addresses: distinct(
      addresses.filter(({ address, role }) => role !== 'caller' || address !== indirectSender?.address),
      ({ address, role }) => `${address} ${role}`,
    ),
    amounts: amounts.length > 0 ? amounts : undefined,
  }
  const ends = matches.flatMap(({ foldedUntilSeconds }) => foldedUntilSeconds ?? [])
  if (found !== undefined || ends.length < matches.length) return { alert: joined }
  return {
    alert: undefined,
    withheld: { detector, severity: worst.severity, reason: 'repeat' },
    folded: {
      alert: joined,
      untilSeconds: Math.min(...ends),
      weight: Math.max(...matches.map(({ weight }) => weight)),
    },
  }
}

function nextStepOf({ details, roles }: Match): string {
  const remedy = roles?.['caller'] ? 'replace the key of the caller' : 'trace the block to find the cause'
  return (
    nextSteps[details[0]?.kind ?? ''] ??
    `Ask your team whether this was intended; if not, pause the contract and ${remedy}.`
  )
}

function distinct<Item>(items: readonly Item[], keyOf: (item: Item) => unknown): Item[] {
  return [...Map.groupBy(items, keyOf).values()].flatMap((same) => same.slice(0, 1))
}
