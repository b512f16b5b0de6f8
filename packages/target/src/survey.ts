/** The parts of a survey that can be requested; each costs its own requests. */
export type SurveyPart = 'use' | 'volumes' | 'machines'

/** Resource usage of a release at one time. */
export interface Survey {
  readonly atMs: number
  /** Every container or process of the release's replicas. */
  readonly containers: readonly ContainerUse[]
  readonly volumes: readonly VolumeUse[]
  readonly machines: readonly Machine[]
  /** Requested parts that could not be read. */
  readonly gaps: readonly SurveyGap[]
}

/** CPU and memory; a value that was not measured or set is omitted. */
export interface Amounts {
  /** Thousandths of a CPU. */
  readonly cpuMillis?: number
  readonly memoryBytes?: number
}

export interface ContainerUse {
  readonly component: string
  /** `node-0` */
  readonly replica: string
  readonly container: string
  readonly used: Amounts
  readonly requests: Amounts
  readonly limits: Amounts
}

export interface VolumeUse {
  /** Name of the claim. */
  readonly name: string
  readonly component: string
  /** `bound` has its volume, `waiting` has none yet, `lost` has lost it, `growing` is being enlarged. */
  readonly state: 'bound' | 'waiting' | 'lost' | 'growing'
  /** Why the claim is not bound, in words. */
  readonly detail: string
  readonly requestedBytes: number
  /** Size of the file system; omitted if it could not be read. */
  readonly capacityBytes?: number
  readonly availableBytes?: number
  /** Name of its storage class. */
  readonly class?: string | undefined
  /** Whether the storage class can expand the volume; omitted if it could not be read. */
  readonly expandable?: boolean | undefined
}

export interface Machine {
  readonly name: string
  /** Whether it accepts new pods. */
  readonly usable: boolean
  readonly allocatable: Required<Amounts>
  /** Requests of pods that do not belong to the release. */
  readonly takenByOthers: Required<Amounts>
}

export interface SurveyGap {
  readonly part: SurveyPart
  /** The data that could not be read, and the reason, in words. */
  readonly reason: string
}
