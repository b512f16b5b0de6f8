import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import { startIntent, stopIntent, stoppedOrStarted } from '@windlass/rollout/replica-intents'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { actionResult, throwFailure } from '../release/action-result.ts'
import { procedureOf } from '../release/procedure.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { chooseReporter } from '../reporters/choose-reporter.ts'
import { replicaSelection } from './restart.ts'

interface StopFlags extends RunningFlags {
  readonly component: string
  readonly dryRun: boolean
  readonly acceptQuorumLoss?: boolean
  readonly acceptConsensusRisk?: boolean
  readonly acceptDoubleSigning?: boolean
}

/** Stops a component or a replica until `start`. */
export function stop(options: StopFlags, context: CommandContext): Promise<CommandResult> {
  return stopOrStart('stop', options, context)
}

/** Starts what `stop` has stopped, and waits for its gates. */
export function start(options: StopFlags, context: CommandContext): Promise<CommandResult> {
  return stopOrStart('start', options, context)
}

const commands = {
  stop: { intentOf: stopIntent, outcome: 'stopped', unchanged: 'is stopped already' },
  start: { intentOf: startIntent, outcome: 'started', unchanged: 'is not stopped' },
} as const

async function stopOrStart(command: keyof typeof commands, options: StopFlags, context: CommandContext) {
  const { component: name, dryRun: isDryRun } = options
  const { intentOf, outcome, unchanged } = commands[command]
  await using target = await openRunningTarget(options, context, command, name)
  using reporter = await chooseReporter(context)
  const procedure = procedureOf(command, target, context, reporter)
  const intent = intentOf(name, replicaSelection)
  const result = await change(procedure, intent, { consents: consentsOf(options), isDryRun })
  throwFailure(result)
  const names = stoppedOrStarted(result.plan)
  const summary = names.length === 0 ? `${name} ${unchanged}` : `${outcome} ${names.join(', ')}`
  const others = (target.secondInstances?.() ?? [])
    .filter(({ service }) => [name, ...names].some((one) => one === service || one.replace(/-\d+$/, '') === service))
    .map(({ service, container }) => ({
      what: `the container ${container} runs ${service} outside Windlass`,
      command: 'windlass health',
    }))
  const shown = done({ target: target.description, [outcome]: names }, [summary])
  return actionResult(result, target, { ...shown, doubts: others })
}
