import { type ScanInput, scan as scanAlerts } from '@windlass/detect/scan'
import { detectorSettingsSchema } from '@windlass/detect/schemas/detector-config'
import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { usageError } from '../command.ts'
import { refuseUnknownOptions } from './known-options.ts'

export type Severity = 'low' | 'medium' | 'high' | 'critical'

/** A negative `from` counts from the end, so -1 is the head alone. Without `to`, a range ends at the head. */
export type Input =
  | { readonly kind: 'transactions'; readonly hashes: readonly string[] }
  | { readonly kind: 'range'; readonly from: number; readonly to?: number | undefined }
  | {
      readonly kind: 'file'
      readonly path: string
      /** The name or the ID of the chain, for an export that names none. */
      readonly chain?: string | number | undefined
      /** The unit of amounts whose column names none: whole coins and tokens, or base units such as wei. */
      readonly unit?: 'whole' | 'base' | undefined
      /** The meanings of columns by their names in the file, such as `{ Booked: 'time', Category: 'ignore' }`. */
      readonly columns?: Readonly<Record<string, string>> | undefined
    }

/** Addresses and large numbers are texts: `'2.5e18'`. */
export type Value = string | number | boolean

export interface Comparison {
  readonly is?: Value | readonly Value[] | undefined
  readonly isNot?: Value | readonly Value[] | undefined
  readonly above?: Value | undefined
  readonly below?: Value | undefined
  readonly changePercent?: number | undefined
  readonly direction?: 'up' | 'down' | undefined
}

/** A monitor has the fields that it has in a stack file, but takes signatures in the place of an `abi`. */
export interface Monitor {
  readonly name: string
  readonly address: string | readonly string[]
  readonly chainId?: number | undefined
  readonly event?: string | readonly string[] | undefined
  readonly function?: string | readonly string[] | undefined
  readonly failed?: boolean | undefined
  readonly silentSeconds?: number | undefined
  readonly balance?: (Omit<Comparison, 'is' | 'isNot'> & { readonly token?: string | undefined }) | undefined
  readonly view?: string | undefined
  readonly args?: readonly Value[] | undefined
  readonly when?: Readonly<Record<string, Comparison>> | undefined
  readonly severity?: Severity | undefined
  readonly outflowShare?: number | undefined
  readonly tokens?: readonly string[] | undefined
  readonly expectedRecipients?: readonly string[] | undefined
  /** Contracts that a Safe may run as a batch, besides the published ones. */
  readonly multiSend?: readonly string[] | undefined
  /** Paths of ABI files, signatures or ABI items whose functions, errors and roles alerts name. */
  readonly decodeWith?: readonly (string | { readonly type: string })[] | undefined
}

/** One event, call or reading that a monitor matched. */
export interface Match {
  readonly monitor: string
  readonly address: string
  readonly kind: string
  readonly signature?: string | undefined
  /** The index among the logs of the transaction, or among the frames of its trace. */
  readonly position?: number | undefined
  readonly caller?: string | undefined
  /** Integers are decimal strings. */
  readonly arguments?: Readonly<Record<string, unknown>> | undefined
  /** Why the arguments are uncertain or incomplete. */
  readonly warning?: string | undefined
  /** In words, the call that failed, or the calls of a timelock or a governor. */
  readonly calls?: readonly string[] | undefined
  /** Why a call failed. */
  readonly reason?: string | undefined
}

export interface Alert {
  readonly severity: Severity
  readonly hash: string
  readonly from: string
  readonly to: string | null
  /** The amount in wei. It is a text of decimal digits, as are the next two fields. */
  readonly value: string
  readonly blockNumber: string | null
  /** The time of the block in seconds since 1970. */
  readonly timestamp: string
  /** The rule that has raised the alert. */
  readonly detector?: string | undefined
  readonly explanation?: string | undefined
  readonly nextStep?: string | undefined
  /** The names of the monitors that have matched. */
  readonly monitors?: readonly string[] | undefined
  readonly matches?: readonly Match[] | undefined
  readonly omittedMatches?: number | undefined
  /** Whether no transaction is the known cause. `hash` is then that of the block. */
  readonly isBlock?: boolean | undefined
  readonly addresses?: readonly { readonly address: string; readonly role: string }[] | undefined
  /** An alert with a summary stands for several matches. */
  readonly summary?:
    | {
        readonly matches: number
        readonly hashes: string[]
        /** A scan lists every match here, oldest first. */
        readonly latest?: readonly { readonly hash: string; readonly explanation?: string | undefined }[] | undefined
      }
    | undefined
  readonly chainId?: number | undefined
  /** The address of the transaction in a block explorer. */
  readonly link?: string | undefined
}

export interface Note {
  readonly text: string
  /** Whether something was not analysed, so that a lack of alerts proves nothing. */
  readonly isIncomplete: boolean
}

export interface Progress {
  readonly blocks: number
  readonly totalBlocks?: number | undefined
  readonly transactions: number
}

export interface Options {
  /** The URL of a node, or several that are tried in turn. Only a file needs none. */
  readonly node?: string | readonly string[] | undefined
  /** A node of another chain is refused. */
  readonly chainId?: number | undefined
  readonly monitors?: readonly Monitor[] | undefined
  /** Leaves out the built-in rules. Event monitors then search a range instead of reading every block. */
  readonly monitorsOnly?: boolean | undefined
  /** Further fields of the `config` of a detector. */
  readonly settings?: Readonly<Record<string, unknown>> | undefined
  /** Receives what limits the result. Without it, an incomplete scan throws `WINDLASS_SCAN_INCOMPLETE` after its alerts. */
  readonly onNote?: ((note: Note) => void) | undefined
  readonly onProgress?: ((progress: Progress) => void) | undefined
  readonly signal?: AbortSignal | undefined
}

/** Yields the alerts about transactions, blocks or a file. It throws the reason of an aborted `signal`. */
export function scan(input: Input, options: Options = {}): AsyncGenerator<Alert> {
  return alertsOf(input, options)
}

/**
 * Yields the alerts about the blocks from `from` on, by default from the head, until `signal` aborts. Without `onNote`, it
 * throws `WINDLASS_SCAN_INCOMPLETE` as soon as it misses something.
 */
export function follow(options: Options & { readonly from?: number | undefined }): AsyncGenerator<Alert> {
  return alertsOf({ kind: 'follow', from: options.from ?? -1 }, options)
}

async function* alertsOf(input: ScanInput, options: Options): AsyncGenerator<Alert> {
  if (!['transactions', 'range', 'file', 'follow'].includes(input?.kind))
    throw usageError('The input has no known `kind`.', "Use transactions, range or file, as in { kind: 'file', path }.")
  const known = ['node', 'chainId', 'monitors', 'monitorsOnly', 'settings', 'onNote', 'onProgress', 'signal']
  refuseUnknownOptions(options, input.kind === 'follow' ? [...known, 'from'] : known)
  const { chainId, monitorsOnly, monitors = options.settings?.['monitors'], onProgress = () => {} } = options
  const { data: settings, error } = detectorSettingsSchema.safeParse({ ...options.settings, monitors })
  if (error) throw usageError(`The options are invalid: ${z.prettifyError(error)}`, 'Correct them.')
  const blind = new AbortController()
  const signal = AbortSignal.any([blind.signal, ...(options.signal ? [options.signal] : [])])
  const missed: string[] = []
  const remember = ({ text, isIncomplete }: Note) => {
    if (isIncomplete) missed.push(text)
    if (isIncomplete && input.kind === 'follow') blind.abort()
  }
  const node = { urls: [options.node ?? []].flat(), chainId }
  yield* scanAlerts({ input, node, settings, monitorsOnly, onNote: options.onNote ?? remember, onProgress, signal })
  if (missed.length === 0) return
  throw new CodedError('WINDLASS_SCAN_INCOMPLETE', `Not everything was analysed: ${missed.join('; ')}.`, {
    hint: 'Correct the cause, or pass `onNote` to go on despite it.',
  })
}
