import type { AlertDetails } from '../store/scored-transaction.ts'
import type { Severity } from '../store/severity.ts'

/** The alert of a transaction. */
interface Alert extends AlertDetails {
  /** The damage: `critical` means that a person should be woken. */
  readonly severity: Severity
  /** Name of the detector or ID of the model that raised the alert. */
  readonly detector: string
  /** The evidence in one sentence. */
  readonly explanation: string
}

export const withheldReasons = ['budget', 'repeat', 'label'] as const

/** A match of a known attack or of a monitor that raised no alert. */
export interface Withheld {
  readonly detector: string
  readonly severity: Severity
  /** `repeat`: its incident had raised an alert; `label`: such an alert was dismissed. */
  readonly reason: (typeof withheldReasons)[number]
}

export interface Outcome {
  /** `undefined` for most transactions. */
  readonly alert: Alert | undefined
  /** The address that the alert takes for new, and the least damage, from 0 to 3, if a node confirms that. */
  readonly assumedNew?: { readonly address: string; readonly harm: number } | undefined
  readonly withheld?: Withheld | undefined
  /** The alert of monitors that goes into a summary instead, with the chain time at which that is due. */
  readonly folded?: { readonly alert: Alert; readonly untilSeconds: number; readonly weight: number } | undefined
}
