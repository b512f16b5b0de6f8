/** What a replica or a resource is doing, as data. Every decision reads this, and none reads the words of a readiness. */
export type Condition =
  /** A health check may fail several times before a replica loses its readiness. Only a CronJob has `lastSuccessMs`. */
  | {
      readonly kind: 'ready'
      readonly hasFailedLastCheck?: true
      readonly lastSuccessMs?: number
      /** Whether a scheduled job has not run since it was changed. */
      readonly awaitsFirstRun?: boolean
      /** Why a run of an earlier version failed, if none has succeeded since. That must not fail the release that repairs the job. */
      readonly earlierFailure?: string | undefined
      /** When a stopped CronJob last started a scheduled run, or else was created. */
      readonly lastScheduleMs?: number
    }
  | { readonly kind: 'starting' }
  /** Others deploy the node, so its process is unknown. */
  | { readonly kind: 'external' }
  /** The process runs, but no supervisor has probed it. */
  | { readonly kind: 'unsupervised' }
  /** `wasReady` is set if the target knows that this run has passed its probe before. */
  | { readonly kind: 'probe-fails'; readonly wasReady?: boolean }
  /** It has not passed its health check within its start period. */
  | { readonly kind: 'never-healthy' }
  /** It serves on an older revision until it is replaced. */
  | { readonly kind: 'outdated' }
  | { readonly kind: 'job-running' | 'completed' | 'scheduled-run-failed' }
  /** The process has ended. It is not known yet whether it has crashed, has completed or was stopped. */
  | { readonly kind: 'exited' }
  /** `waiting`: no process runs. `retrying`: one may run again. `looping`: it has used up its restart budget. */
  | {
      readonly kind: 'crashed'
      readonly phase: 'waiting' | 'retrying' | 'looping'
      readonly isOutOfMemory?: true
      readonly isDiskFull?: true
      /** Whether it is a migration that a power cut has ended. */
      readonly isInterrupted?: true
    }
  | { readonly kind: 'draining' }
  | { readonly kind: 'terminating'; readonly isMachineLost?: boolean }
  | { readonly kind: 'machine-lost' }
  /** No process runs, although one is desired. */
  | { readonly kind: 'down'; readonly hasNoSupervisor?: true }
  /** It stays stopped until `windlass start`. */
  | { readonly kind: 'stopped'; readonly by: 'user' | 'doppelganger' | 'vote-guard' }
  /** It was stopped through Docker, and the plan that is being made starts it again. */
  | { readonly kind: 'resuming' }
  | { readonly kind: 'blocked'; readonly by: Blocker }
  /** Only its state matters, as for the reasons of other controllers. */
  | { readonly kind: 'other' }

export type Blocker =
  | 'adding-machine'
  | 'admission'
  | 'config-map-missing'
  | 'configuration'
  | 'container-runtime'
  | 'controller-missing'
  | 'data-lost'
  | 'eviction'
  | 'image-denied'
  | 'image-name'
  | 'image-not-found'
  | 'image-pull'
  | 'key-check'
  | 'limit-range'
  | 'mount-missing'
  | 'mounting'
  | 'no-room'
  | 'no-route'
  | 'no-volume'
  | 'no-witness'
  | 'pause'
  | 'port-taken'
  | 'program-missing'
  | 'provisioning'
  | 'quota'
  | 'refusal'
  | 'secret-missing'
  | 'start-failure'
  | 'volume-lost'
  | 'vote-lost'

export function blocked(by: Blocker): Condition {
  return { kind: 'blocked', by }
}

const conditionsByReason: Readonly<Record<string, Condition>> = {
  Ready: { kind: 'ready' },
  LastCheckFailed: { kind: 'ready', hasFailedLastCheck: true },
  Starting: { kind: 'starting' },
  External: { kind: 'external' },
  Adopted: { kind: 'unsupervised' },
  Unsupervised: { kind: 'unsupervised' },
  NotReady: { kind: 'probe-fails' },
  Unhealthy: { kind: 'never-healthy' },
  Updating: { kind: 'outdated' },
  Running: { kind: 'job-running' },
  Completed: { kind: 'completed' },
  Succeeded: { kind: 'completed' },
  RunFailed: { kind: 'scheduled-run-failed' },
  LastRunFailed: { kind: 'scheduled-run-failed' },
  Exited: { kind: 'exited' },
  BackOff: { kind: 'crashed', phase: 'waiting' },
  Restarting: { kind: 'crashed', phase: 'retrying' },
  CrashLoop: { kind: 'crashed', phase: 'looping' },
  Interrupted: { kind: 'crashed', phase: 'looping', isInterrupted: true },
  OOMKilled: { kind: 'crashed', phase: 'looping', isOutOfMemory: true },
  Draining: { kind: 'draining' },
  Terminating: { kind: 'terminating' },
  NodeLost: { kind: 'machine-lost' },
  Stopped: { kind: 'down' },
  StoppedByUser: { kind: 'stopped', by: 'user' },
  StoppedThroughDocker: { kind: 'resuming' },
  AddingMachine: blocked('adding-machine'),
  ContainerConfig: blocked('configuration'),
  ContainerRefused: blocked('container-runtime'),
  DataLost: blocked('data-lost'),
  Detached: blocked('controller-missing'),
  Evicted: blocked('eviction'),
  FailedCreate: blocked('refusal'),
  Frozen: blocked('pause'),
  ImageDenied: blocked('image-denied'),
  ImageMissing: blocked('program-missing'),
  ImageNotFound: blocked('image-not-found'),
  InvalidImageName: blocked('image-name'),
  KeyCheck: blocked('key-check'),
  Mounting: blocked('mounting'),
  NoAddress: blocked('no-route'),
  NoEndpoints: blocked('no-route'),
  NoVolume: blocked('no-volume'),
  NoWitness: blocked('no-witness'),
  PortTaken: blocked('port-taken'),
  ProgramMissing: blocked('program-missing'),
  Provisioning: blocked('provisioning'),
  PullingImage: blocked('image-pull'),
  SecretMissing: blocked('program-missing'),
  StartFailed: blocked('start-failure'),
  Unschedulable: blocked('no-room'),
  VoteLost: blocked('vote-lost'),
  VolumeLost: blocked('volume-lost'),
  VolumeMissing: blocked('mount-missing'),
}

/** Decodes a reason code, as Kubernetes, the status files of supervisors and stored failures have it. */
export function decodeReason(reason: string): Condition {
  return (Object.hasOwn(conditionsByReason, reason) && conditionsByReason[reason]) || { kind: 'other' }
}

interface Observed {
  readonly readiness: { readonly condition: Condition }
}

export function hasCondition(observed: Observed | undefined, ...kinds: readonly Condition['kind'][]): boolean {
  return observed !== undefined && kinds.includes(observed.readiness.condition.kind)
}

export function isBlockedBy({ readiness: { condition } }: Observed, ...blockers: readonly Blocker[]): boolean {
  return condition.kind === 'blocked' && blockers.includes(condition.by)
}

/** Returns the condition of a replica that has crashed, and `undefined` for any other. */
export function crashOf({ readiness: { condition } }: Observed): Extract<Condition, { kind: 'crashed' }> | undefined {
  return condition.kind === 'crashed' ? condition : undefined
}

/** Whether a validator is stopped because its own client, or the guard of its start, has found a second signer. */
export function hasDoppelganger({ readiness: { condition } }: Observed): boolean {
  return condition.kind === 'stopped' && condition.by !== 'user'
}

/** Whether the guard of its start holds a validator, and no `stop` has confirmed that yet. */
export function isHeldForVotes({ readiness: { condition } }: Observed): boolean {
  return condition.kind === 'stopped' && condition.by === 'vote-guard'
}

/** Whether a validator waits for the check of its key after a power cut, which then starts it. */
export function awaitsKeyCheck(observed: Observed): boolean {
  return isBlockedBy(observed, 'key-check', 'no-witness')
}

/** Whether the machine of a replica does not answer, so that the replica may have ended or may still run. */
export function isOnLostMachine({ readiness: { condition } }: Observed): boolean {
  return condition.kind === 'machine-lost' || (condition.kind === 'terminating' && condition.isMachineLost === true)
}
