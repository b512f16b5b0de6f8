import type { FindingOf } from '@windlass/facts/node-finding'
import { type Command, commandOf } from '../store/command.ts'

/** How `health`, `diagnose` and the watcher treat the findings of one cause. */
interface CausePolicy {
  /** The default health of a release with this finding. Unusually mild or severe cases override it. */
  readonly severity: FindingOf<string>['state']
  /**
   * When the watcher sends a message. `if-lasting`: after `afterSeconds`. `late`: after minutes, because it usually passes.
   * `at-once`: at the first poll that finds it critical, even during a change, because stake is at risk.
   */
  readonly notify: 'at-once' | 'if-lasting' | 'late' | 'never'
  /** The page in `docs/runbooks`, to which alerts for the same cause link too. */
  readonly runbook: string | null
  /** Only `diagnose` shows a finding that leaves the release healthy. `note` adds `health`, and `notify` also the watcher. */
  readonly whileHealthy?: 'note' | 'notify'
  /** What an incident is about. By default, a replica is down. `separate` says nothing about whether a replica serves. */
  readonly topic?: 'running-replica' | 'outside-change' | 'separate'
  /** Set for causes that are usually a symptom of another problem. A higher rank is less likely to be the root cause. */
  readonly effectRank?: number
  readonly traits?: readonly Trait[]
}

export type Trait =
  /** The message is critical although the release still serves. */
  | 'critical'
  /** The cause explains an old head block, so that block is not evidence of a network problem. */
  | 'explains-lag'
  /** A stopped dependency causes it. */
  | 'follows-dependency'
  /** It is never named as the cause of a failed release. */
  | 'inconclusive'
  /** The replica does not serve, even if it counts as ready. */
  | 'not-serving'
  /** The node keeps running, and only its log has the reason. */
  | 'reason-in-log'

/** One step towards a repair: a command of Windlass, the arguments of `kubectl`, or neither if only a person can do it. */
export interface Step {
  readonly what: string
  readonly command?: Command
  readonly kubectl?: string
}

type Subject = Pick<FindingOf<string>, 'component' | 'workload' | 'replica' | 'subject'> & {
  readonly continuedBy?: Command
}
type Text = string | ((finding: Subject) => string)
type StepFor = (finding: Subject) => Step

export interface CauseRow extends CausePolicy {
  /** The likely reason, in one sentence. */
  readonly likely: string
  next(finding: Subject): readonly Step[]
}

/** Makes a row of the table of causes. */
export function row(policy: CausePolicy, likely: string, ...steps: readonly [StepFor, ...StepFor[]]): CauseRow {
  return { ...policy, likely, next: (finding) => steps.map((step) => step(finding)) }
}

export function task(what: Text): StepFor {
  return (finding) => ({ what: filled(what, { ...finding, component: finding.component || 'the component' }) })
}

export function run(what: Text, name: string, ...words: readonly Text[]): StepFor {
  return (finding) => {
    const command = commandOf(name, ...words.map((word) => filled(word, finding) || undefined))
    return { ...task(what)(finding), command }
  }
}

/** Makes a step that is shown only for a release in a cluster. */
export function kubectl(what: Text, words: Text): StepFor {
  return (finding) => ({ ...task(what)(finding), kubectl: filled(words, finding).trimEnd() })
}

function filled(text: Text, { component = '', workload = '', replica = '', subject = '' }: Subject): string {
  return typeof text === 'string' ? text : text({ component, workload, replica, subject })
}

// Placeholders for command arguments, filled in from a finding.
export const component = (finding: Subject): string => finding.component ?? ''
export const workload = (finding: Subject): string => finding.workload || component(finding)
export const replica = (finding: Subject): string => finding.replica || workload(finding)
export const subject = (finding: Subject): string => finding.subject ?? ''
