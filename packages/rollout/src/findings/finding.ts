import type { Detected, FindingOf } from '@windlass/facts/node-finding'
import type { ReleaseWorkload } from '../plan/workloads.ts'
import type { Command } from '../store/command.ts'
import type { Step } from './cause-row.ts'
import { type Cause, causes } from './causes.ts'

/** One problem of a release. Each is detected once; `health`, `diagnose` and failed deploys all report these. */
export interface Finding extends FindingOf<Cause> {
  /** This command continues an unfinished change, and is advised instead of a deploy: `rollback 2 --restore`. */
  readonly continuedBy?: Command
  /** These steps are advised instead of the usual ones for its cause. */
  readonly remedy?: readonly Step[] | undefined
  /** The replica needs this workload, which a user has stopped. */
  readonly stoppedNeed?: string
  /** The replica has crashed, and its compose service has no restart policy. */
  readonly staysDown?: true | undefined
}

/** Makes a finding with the severity of its cause, unless `seen` has a state of its own. */
export function findingFor(cause: Cause, seen: Omit<Detected<Finding>, 'cause'>): Finding {
  return { cause, ...seen, state: seen.state ?? causes[cause].severity }
}

/** Adds the default severity to a finding from the `facts` package. */
export function withSeverity(detected: Detected<Finding>): Finding {
  return findingFor(detected.cause, detected)
}

/** Adds the name of its workload to a finding, if the component may have several. */
export function withWorkload(finding: Finding, workload: ReleaseWorkload | undefined): Finding {
  const hasOwnName = workload !== undefined && (workload.isAdopted || workload.name !== workload.component)
  return hasOwnName ? { ...finding, workload: workload.name } : finding
}

/** The worst state found; known problems come before `unknown`. Without findings it is `healthy`. */
export function worstState(found: readonly Pick<Finding, 'state'>[]): Finding['state'] {
  const states = ['unhealthy', 'degraded', 'unknown'] as const
  return states.find((wanted) => found.some(({ state }) => state === wanted)) ?? 'healthy'
}

/** Adds a full stop to a text that ends without punctuation; log lines at its end stay as they are. */
export function sentence(text: string): string {
  return /[.!?]$|\n/.test(text) ? text : `${text}.`
}
