import type { Hold } from '@windlass/rollout/change-context'
import type { Command } from '@windlass/rollout/command'
import type { ConsentFlags } from '@windlass/rollout/consent'
import type { ReleasePurpose } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import type { SetValueFlags } from '../load/set-values.ts'
import type { RolloutReporter } from '../reporters/rollout/rollout-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** Flags of `plan`, `deploy`, `up` and `set`; a flag that is not given is undefined. */
export interface DeployFlags extends ConsentFlags, SetValueFlags {
  /** The stack file that is deployed. */
  readonly file?: string | undefined
  readonly env?: string | undefined
  readonly dryRun?: boolean
  /** Whether to leave an upgrade at a halt height to the watcher. */
  readonly atHalt?: boolean
  /** Agrees to take over the containers of compose, and to replace the outputs of jobs. */
  readonly yes?: boolean
  /** Whether changed jobs keep their outputs instead of running again. */
  readonly keepOutputs?: boolean
  /** Whether to back up data that the release may migrate. */
  readonly backup?: boolean
  /** The only components to change. */
  readonly component?: readonly string[]
  readonly image?: readonly string[]
  readonly watch?: boolean
  readonly updateImages?: boolean
  /** Whether to verify that the applied release runs. */
  readonly wait?: boolean
  readonly rollback?: boolean
  /** The time limit in seconds. */
  readonly timeout?: number
}

export interface DeployOptions {
  readonly stack: Stack
  readonly target: OpenedTarget
  readonly command: string
  readonly intent: ReleasePurpose
  readonly flags: DeployFlags
  readonly context: CommandContext
  /** The components that `set` or `--component` names. All others stay as they are. */
  readonly only?: readonly string[] | undefined
  /** The recent history from which `stack` was derived, if that happened outside the lock. */
  readonly seen?: readonly Release[]
  /** The jobs that return to the version whose outputs are in use. */
  readonly revertedJobs?: readonly string[]
  /** The lock of the enclosing change, if this deploy is a part of one. */
  readonly hold?: Hold | undefined
  /** When the whole deploy began, with its builds and earlier releases. */
  readonly startedAtMs?: number
  /** Whether the release only runs the jobs of a first deploy. */
  readonly isFirstPart?: true | undefined
  /** The command that repeats the whole deploy. */
  readonly repeatedBy?: Command | undefined
  /** Called once, when the release begins to wait for its new replicas. */
  readonly meanwhile?: ((say: RolloutReporter['say']) => void) | undefined
}
