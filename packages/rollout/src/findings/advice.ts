import { commandOf, commandText } from '../store/command.ts'
import type { Step } from './cause-row.ts'
import { type Cause, causes } from './causes.ts'
import type { Finding } from './finding.ts'

/** Formats commands for this release. */
export interface CommandWords {
  /** `health` → `windlass health --file stack.yaml --env production` */
  readonly windlass: (command: string) => string
  /** `get pods` → `kubectl --context c1 -n xai get pods`; omitted if the release does not run in a cluster. */
  readonly kubectl?: (command: string) => string
}

/** The advice on a finding, as it is printed. */
export interface Advice {
  readonly likely: string
  readonly steps: readonly { readonly what: string; readonly command?: string }[]
  /** Path of the runbook, if there is one. */
  readonly runbook?: string | undefined
}

/** Returns the steps that repair a problem, in order. */
export function nextSteps(finding: Finding): readonly Step[] {
  const { cause, component, stoppedNeed, continuedBy, isDeployedByOthers } = finding
  if (isDeployedByOthers)
    return [
      { what: `Read the log of the node, and repair it with the tool that deploys ${component}.` },
      { what: 'Then compare it with the other nodes.', command: commandOf('status') },
    ]
  const steps = (finding.remedy ?? causes[cause].next(finding)).map((step) => {
    const isPlainDeploy = step.command?.name === 'deploy' && step.command.arguments.length === 0
    return isPlainDeploy && continuedBy ? { what: 'Continue the unfinished change.', command: continuedBy } : step
  })
  if (finding.staysDown)
    steps.unshift({
      what: 'It stays down, because the compose file gives it no `restart` policy. Start it again.',
      command: commandOf('restart', finding.replica),
    })
  if (stoppedNeed === undefined) return steps
  return [{ what: `It needs ${stoppedNeed}, which is stopped.`, command: commandOf('start', stoppedNeed) }, ...steps]
}

/** Whether a step proposes a rollback whose destination and consents have yet to be found. */
export function isUncheckedRollback({ command }: Step): boolean {
  return command?.name === 'rollback' && command.arguments.length === 0
}

/** Formats the likely reason for a finding and its next steps. */
export function adviceOn(finding: Finding, words: CommandWords, steps = nextSteps(finding)): Advice {
  return {
    likely: finding.likely ?? causes[finding.cause].likely,
    steps: steps.flatMap(({ what, command, kubectl }): Advice['steps'] => {
      if (kubectl !== undefined) return words.kubectl ? [{ what, command: words.kubectl(kubectl) }] : []
      return [command ? { what, command: words.windlass(commandText(command)) } : { what }]
    }),
    runbook: runbookOf(finding.cause),
  }
}

/** Path of the runbook for a cause, if there is one. */
export function runbookOf(cause: Cause): string | undefined {
  const { runbook } = causes[cause]
  return runbook === null ? undefined : `docs/runbooks/${runbook}.md`
}

/** Returns the command that prints a runbook, since the file is not in the user's project. Names say "replica" to suit both targets. */
export function runbookCommand(path: string): string {
  return `windlass explain ${path.replace(/^.*\/|\.md$/g, '').replace(/^pod-|^container-(?=restarting)/, 'replica-')}`
}
