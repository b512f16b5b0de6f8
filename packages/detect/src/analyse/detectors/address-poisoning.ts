import { type Address, isSameAddress, shortAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import { isForgeable } from '../history/trust.ts'
import { type Detector, type Evidence, inspectEach, type Surroundings } from './detector.ts'
import { findResemblance } from './resemblance.ts'

/**
 * Detects address poisoning: the attacker puts an address that resembles a known one into the history of a wallet, so
 * that its owner copies it by mistake. This takes a payment, usually of dust, or a token transfer in the name of the
 * wallet.
 */
export const addressPoisoning: Detector = {
  name: 'address-poisoning',
  nextStep: 'Tell the owner of the wallet to copy no address from its list of payments.',
  inspect: (event, surroundings) => inspectEach(event, surroundings, inspectBothSides),
}

function inspectBothSides(movement: Movement, event: ChainEvent, surroundings: Surroundings): Evidence | undefined {
  return (
    inspectWallet(movement.to, movement, event, surroundings) ??
    inspectWallet(movement.from, movement, event, surroundings)
  )
}

function inspectWallet(
  wallet: Address,
  movement: Movement,
  event: ChainEvent,
  surroundings: Surroundings,
): Evidence | undefined {
  const { sender } = event
  const { history, assets } = surroundings
  // An export of transfers names their first payer as the sender, even if they are forged.
  const isItsSender = isSameAddress(sender, wallet) && !isForgeable(movement, wallet, { event, history, assets })
  // Contracts and address 0 copy no address, and know thousands of others.
  if (isItsSender || !history.accountOf(wallet).isWallet) return undefined
  const stranger = wallet === movement.to ? movement.from : movement.to
  const found = findResemblance({ event, movement, surroundings, wallet, stranger })
  if (found === undefined) return undefined
  return {
    actor: sender,
    suspicion: found.suspicion,
    roles: { victim: wallet, 'look-alike': stranger, original: found.original, token: movement.token },
    movement,
    explain: (amountText) =>
      stranger === movement.from
        ? `${shortAddress(wallet)} received ${amountText(movement)} from ${found.text}.`
        : `${isSameAddress(sender, wallet) ? 'An unknown sender' : shortAddress(sender)} sent ${amountText(movement)} in the name of ${shortAddress(wallet)} to ${found.text}.`,
  }
}
