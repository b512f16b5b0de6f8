import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import { limitsText } from '@windlass/interfaces/limit-text'

const maxLines = 20

/** Says what each own address may pay in a day. Replicas that agree are shown once, and sources only if there are several. */
export function limitLines(all: readonly AddressLimits[]): readonly string[] {
  const hasOneSource = all.every(({ source }) => source === all[0]?.source)
  const lines = [
    ...new Set(
      all.map((one) => `daily limit of ${one.name}${hasOneSource ? '' : ` on ${one.source}`}: ${limitsText(one)}`),
    ),
  ]
  const more = lines.length - maxLines
  return more > 0 ? [...lines.slice(0, maxLines), `${more} more daily limits; --json lists all`] : lines
}
