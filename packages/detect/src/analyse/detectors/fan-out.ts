import { isService } from '../history/account.ts'
import { isSameAddress, shortAddress } from '../history/address.ts'
import { type ChainEvent, isDust } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import { type Detector, type Evidence, inspectEach, type Surroundings } from './detector.ts'
import { minutesText } from './words.ts'

const minEqual = 4
/** Minimum number of payments if the amounts differ. */
const minUnequal = 12
const anyAmount = 0
/** An own address that has paid new addresses for this long pays customers. `unusual-outflow` watches their total. */
const routineSeconds = 86_400

/** Detects an address that splits its money into payments to new addresses, as after a theft or a mixer. */
export const fanOut: Detector = {
  name: 'fan-out',
  nextStep: 'Trace where the money comes from; after a theft, report the new addresses to exchanges.',
  inspect: (event, surroundings) => inspectEach(event, surroundings, inspectMovement),
}

function inspectMovement(
  movement: Movement,
  event: ChainEvent,
  { history, repeat, isListed }: Surroundings,
): Evidence | undefined {
  const { sender, atSeconds } = event
  if (isDust(movement, event) || !isSameAddress(movement.from, sender)) return undefined
  if (history.accountOf(movement.to).firstSeenAt > 0) return undefined
  const account = history.accountOf(sender)
  const all = repeat(sender, anyAmount)
  if (isListed(sender) && atSeconds - all.startedAt > routineSeconds) return undefined
  // Count each amount in two overlapping logarithmic bins, so that no bin edge separates nearly equal amounts.
  const place = Math.log(movement.amount) / Math.log(1.1)
  const one = repeat(sender, 2 * Math.floor(place) + 1)
  const other = repeat(sender, 2 * Math.floor(place + 0.5) + 2)
  const equal = one.count >= other.count ? one : other
  const isEqual = equal.count >= minEqual - 0.5
  const { count, startedAt } = isEqual ? equal : all
  if (!isEqual && count < minUnequal - 0.5) return undefined
  if (count < account.sent / 2 || isService(account)) return undefined
  return {
    actor: sender,
    suspicion: 1 + count / 2,
    roles: { sender, 'latest recipient': movement.to, token: movement.token },
    movement,
    explain: (amountText) =>
      `${shortAddress(sender)} made ${Math.round(count)} ${isEqual ? 'similar ' : ''}payments${isEqual ? `, such as ${amountText(movement)},` : ''} to new addresses within ${minutesText({ from: startedAt, to: atSeconds })}.`,
  }
}
