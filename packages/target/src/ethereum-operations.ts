/** Variable of a validator with the public keys that it signs with, separated by spaces. */
export const validatorKeysVariable = 'WINDLASS_VALIDATOR_KEYS'

/** The script of a validator ends with this code from the moment that its client has found a doppelganger. */
export const doppelgangerExitCode = 86

/** In a cluster, `start` lets such a validator sign again by a new value of this variable, which comes from a ConfigMap. */
export const startPermit = {
  variable: 'WINDLASS_START_PERMIT',
  key: 'permit',
  configMapOf: (statefulSet: string) => `${statefulSet}-start`,
} as const

/**
 * Annotation of a pod whose readiness probe only decides whether it gets requests. A release does not wait for that
 * probe, because a first sync takes a day: the gate of the chain judges the node.
 */
export const syncsAnnotation = 'windlass.dev/unready-while-syncing'

/** A process or pod that signs with keys of validators. */
export interface Signer {
  /** `validators-0 in /srv/staging/.windlass` */
  readonly name: string
  /** The component, if it belongs to the release that is looked from. */
  readonly component?: string | undefined
  readonly keys: readonly string[]
}

/** The signers that a target has found. */
export interface SignerSearch {
  readonly signers: readonly Signer[]
  /** Why there may be more. If this is set, it is unknown whether a key without a listed signer is in use. */
  readonly whyIncomplete?: string | undefined
}

/** Work on the data of one Ethereum node, which the node does at its next start. */
export interface NodeTask {
  readonly id: string
  readonly ordinal: number
  /** Name of the replica. */
  readonly name: string
  /** One line: a word that is new for each task, `resync` or `prune`, and arguments. */
  readonly text: string
  readonly signal: AbortSignal
}
