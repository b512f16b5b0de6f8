import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import { restartIntent } from '@windlass/rollout/replica-intents'
import { scheduleOf } from '@windlass/rollout/scheduled-jobs'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { ignoreDamage } from '@windlass/target/record-definition'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { awaitCachePasswords } from '../deploy/outdated-pods.ts'
import { keepingOutputs } from '../deploy/outputs/kept-outputs.ts'
import { noEdits, undeployedEdits } from '../deploy/undeployed-edits.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { runningStack } from '../load/wanted-stack.ts'
import { actionResult, withOutcome } from '../operate/action-result.ts'
import { awaitRescues } from '../operate/await-rescues.ts'
import { procedureOf } from '../operate/procedure.ts'
import { startLine } from '../reporters/outcome-lines.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import { undeployedLines } from '../reporters/status-lines.ts'
import { type Selection, selection } from './logs.ts'

interface RestartFlags extends RunningFlags {
  readonly component: readonly string[]
  readonly dryRun: boolean
  readonly yes?: boolean
  readonly backup?: boolean
  readonly acceptQuorumLoss: boolean
}

/** Restarts replicas one after the other, each only after the one before has passed its gates. */
export async function restart(options: RestartFlags, context: CommandContext): Promise<CommandResult> {
  const { component: names, dryRun: isDryRun } = options
  await using target = await openRunningTarget(options, context, 'restart', ...names)
  const stack = target.place && (await runningStack(target.records, context.interruption.drain).catch(ignoreDamage))
  if (stack && !isDryRun) await awaitCachePasswords(target, stack, context)
  await awaitRescues(target, options, context)
  using reporter = chooseReporter(context)
  const intent = restartIntent(names, replicaSelection, options.backup === false ? undefined : { report: reporter.say })
  const changeContext = procedureOf('restart', keepingOutputs(target), context, reporter)
  const result = await change(changeContext, intent, { consents: consentsOf(options), isDryRun })
  const restarted = result.plan.operations.flatMap((one) => (one.kind === 'restart-replica' ? one.name : []))
  const { operations, rendered, notes = [] } = result.plan
  const runs = operations.filter(({ resource }) => scheduleOf(rendered, resource))
  const summary =
    restarted.length === 0
      ? [
          names.length + notes.length > 0 ? 'Nothing was restarted.' : 'Nothing is running.',
          ...result.plan.warnings,
        ].join(' ')
      : `restarted ${restarted.join(', ')}`
  const edits = result.state === 'done' ? await undeployedEdits(options, target, context) : noEdits
  const words = commandWords(options, undefined, context)
  // The warnings name the replicas that only `start` starts.
  const isDown = names.length + notes.length + restarted.length + result.plan.warnings.length === 0
  const next = isDown ? [startLine(words.windlass, target.place !== undefined)] : undeployedLines(edits, words)
  const lines = [summary, ...runs.map(({ component }) => `The run of ${component} has succeeded.`), ...notes, ...next]
  const data = { target: target.description, restarted, undeployed: edits.files.length > 0 ? edits.files : undefined }
  return withOutcome(actionResult(result, target, done(data, lines)), result)
}

interface SelectableResource extends Pick<ObservedResource, 'id' | 'component' | 'stopped'> {
  readonly replicas: readonly Pick<ObservedReplica, 'name' | 'ordinal'>[]
}

/** The component, workload or replica that `name` means. In a cluster, `node-1` also names the pod `STACK-node-1`. */
export function replicaSelection(name: string | undefined, observed: readonly SelectableResource[]): Selection {
  const resources = observed.map(({ id, component, replicas, stopped = [] }) => ({
    id,
    component,
    replicas: [...replicas, ...stopped],
  }))
  const [short] = resources.flatMap(({ component, replicas }) =>
    replicas.filter(({ ordinal }) => `${component}-${ordinal}` === name),
  )
  const isComponent = resources.some(({ component }) => component === name)
  // A compose service that is a node of a chain is no component, and its replica is named `SERVICE-0`.
  const ofService = resources
    .flatMap(({ replicas }) => replicas)
    .filter((one) => one.name.replace(/-\d+$/, '') === name)
  const only = ofService.length === 1 ? ofService[0] : undefined
  return selection(isComponent ? name : ((short ?? only)?.name ?? name), resources)
}
