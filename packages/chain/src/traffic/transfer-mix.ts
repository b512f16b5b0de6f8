import { simulatedLookAlike } from '@windlass/interfaces/traffic-config'
import { nextNormal, type Random } from './seeded-random.ts'

/** A transfer without a nonce. */
export interface TransferDraft {
  /** Index of the sending account. */
  readonly sender: number
  readonly to: string
  readonly valueWei: bigint
  readonly priorityFeePerGasWei: bigint
}

/** A successful address poisoning attack: the owner of the account copied the wrong address. */
export interface SimulatedAttack {
  readonly transfer: TransferDraft
  /** The intended recipient. */
  readonly resembles: string
}

const newRecipientShare = 0.02
const earlierRecipientShare = 0.1
const maxEarlierRecipients = 1_000
/** Minimum payment for a simulated attack, because smaller ones are not worth an attack. */
const minAttackWei = 5n * 10n ** 16n

/**
 * Generates transfers like those of a public chain.
 *
 * Values have a log-normal distribution around 0.05 ether, so that a few are hundreds of times as high. A third of them
 * is rounded, like values that people type. Most transfers go to a few popular accounts, some to earlier recipients,
 * and one in fifty to a new address.
 */
export function createTransferMix(options: { readonly random: Random; readonly addresses: readonly string[] }): {
  next(): TransferDraft
  /** Returns a payment to an address that resembles the recipient of an earlier one; `undefined` if there is none. */
  nextAttack(): SimulatedAttack | undefined
} {
  const { random, addresses } = options
  const earlier: string[] = []
  let attacked: TransferDraft | undefined

  const nextRecipient = (): string => {
    const draw = random()
    if (draw < newRecipientShare) {
      const address = nextAddress(random)
      if (earlier.length < maxEarlierRecipients) earlier.push(address)
      else earlier[Math.floor(random() * earlier.length)] = address
      return address
    }
    const known = draw < newRecipientShare + earlierRecipientShare && earlier.length > 0 ? earlier : addresses
    // Squaring prefers the first addresses, which makes them popular.
    return known[Math.floor(random() ** 2 * known.length)] ?? nextAddress(random)
  }

  return {
    next() {
      const draft = {
        sender: Math.floor(random() * addresses.length),
        to: nextRecipient(),
        valueWei: nextValueWei(random),
        priorityFeePerGasWei: logNormalGwei({ random, median: 1, sigma: 0.8, max: 100 }),
      }
      if (attacked === undefined && draft.valueWei >= minAttackWei) attacked = draft
      return draft
    },
    nextAttack() {
      if (attacked === undefined) return undefined
      const attack = { transfer: { ...attacked, to: simulatedLookAlike(attacked.to) }, resembles: attacked.to }
      attacked = undefined
      return attack
    },
  }
}

const weiPerGwei = 10n ** 9n

function nextValueWei(random: Random): bigint {
  const valueWei = logNormalGwei({ random, median: 0.05e9, sigma: 2, max: 500e9 })
  if (random() < 1 / 3) {
    const digits = valueWei.toString()
    return BigInt(digits.slice(0, 2).padEnd(digits.length, '0'))
  }
  return valueWei + BigInt(Math.floor(random() * 1e9))
}

/** Returns a random value in wei with a precision of 1/1000 gwei. Median and maximum are in gwei. */
function logNormalGwei(options: { random: Random; median: number; sigma: number; max: number }): bigint {
  const { random, median, sigma, max } = options
  const gwei = Math.min(max, median * Math.exp(sigma * nextNormal(random)))
  return (BigInt(Math.ceil(gwei * 1_000)) * weiPerGwei) / 1_000n
}

function nextAddress(random: Random): string {
  const bytes = Uint8Array.from({ length: 20 }, () => Math.floor(random() * 256))
  return `0x${Buffer.from(bytes).toString('hex')}`
}
