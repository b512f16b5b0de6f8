import { z } from 'zod'

/** One event, call or reading that a monitor matched. */
export const monitorMatchSchema = z.object({
  monitor: z.string(),
  /** The watched address. */
  address: z.string(),
  /** `event`, `function`, `failed`, `view`, `balance`, `revert`, `silence`, `outflow`, `delegatecall`, `implementation`, `owner` or `code`. */
  kind: z.string(),
  /** The canonical signature, such as `setFee(uint256)`. */
  signature: z.string().optional(),
  /** The index among the logs of the transaction, or among the frames of its trace, where 0 is the transaction itself. */
  position: z.int().optional(),
  /** The `msg.sender` of a call. */
  caller: z.string().optional(),
  /** Decoded values by name. Integers are decimal strings, and addresses are in lower case. */
  arguments: z.record(z.string(), z.unknown()).optional(),
  /** The names of the known roles among the arguments, by field. */
  roles: z.record(z.string(), z.string()).optional(),
  /** In words, the call that failed, or the calls that a timelock or a governor schedules or executes. */
  calls: z.array(z.string()).readonly().optional(),
  /** Why a call failed. */
  reason: z.string().optional(),
  /** Why the arguments are uncertain or incomplete. */
  warning: z.string().optional(),
})

export type MonitorMatch = z.infer<typeof monitorMatchSchema>

const maxListedMatches = 20
const maxValueLength = 140

/**
 * Formats a value from the chain as JSON for people. Anyone can log a text, so it must neither reverse or break the line,
 * nor become a link or a mention in a chat.
 */
export function quoted(value: unknown): string {
  return JSON.stringify(value)
    .replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`)
    .replace(/:(?=\/\/)|\.(?=\p{L}{2})|@/gu, '[$&]')
}

/** Lists the decoded matches of an alert, one per line, unless its explanation shows them already. */
export function decodedLines(alert: {
  readonly explanation?: string | undefined
  readonly matches?: readonly MonitorMatch[] | undefined
  readonly omittedMatches?: number | undefined
}): string[] {
  const decoded = alert.matches?.filter((match) => match.signature !== undefined && match.position !== undefined) ?? []
  const unlisted = Math.max(0, decoded.length - maxListedMatches) + (alert.omittedMatches ?? 0)
  const lines = decoded
    .slice(0, maxListedMatches)
    .map(({ monitor, signature = '', arguments: values = {}, caller, calls, roles }) => {
      const fields = Object.entries(values).map(([name, value]) => `${name} ${roles?.[name] ?? argumentText(value)}`)
      const purpose = calls ? `, for ${calls.join(' and ')}` : ''
      return `${monitor}: ${signature.split('(')[0]}(${fields.join(', ')})${caller ? ` by ${caller}` : ''}${purpose}`
    })
  if (lines.length === 1 && alert.explanation?.includes(lines.join().replace(/^.*?: /, ''))) return []
  return unlisted > 0 ? [...lines, `and ${unlisted} more matches`] : lines
}

function argumentText(value: unknown): string {
  const text = typeof value === 'string' && /^(-?\d+|0x[0-9a-f]*)$/.test(value) ? value : quoted(value)
  return text.length > maxValueLength ? `${text.slice(0, maxValueLength).toWellFormed()}…` : text
}
