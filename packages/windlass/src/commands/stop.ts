import { appliedRendered } from '@windlass/rollout/applied-rendered'
import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import { headingOf } from '@windlass/rollout/hold-sites'
import { forgetMissedHalts, refuseMissedHalts } from '@windlass/rollout/missed-halts'
import { planStart, planStop } from '@windlass/rollout/plan-stop'
import { actionIntent } from '@windlass/rollout/run-action'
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
  stop: { plan: planStop, outcome: 'stopped', unchanged: 'is stopped already' },
  start: { plan: planStart, outcome: 'started', unchanged: 'is not stopped' },
} as const

async function stopOrStart(command: keyof typeof commands, options: StopFlags, context: CommandContext) {
  const { component: name, dryRun: isDryRun } = options
  const { plan, outcome, unchanged } = commands[command]
  await using target = await openRunningTarget(options, context, command, name)
  using reporter = await chooseReporter(context)
  const procedure = procedureOf(command, target, context, reporter)
  const intent = actionIntent({
    ...headingOf(command, name),
    async plan(facts) {
      const { observation, signal } = facts
      const chosen = replicaSelection(name, observation.resources)
      const planned = plan({ rendered: appliedRendered(facts), observation, ...chosen })
      if (!options.acceptConsensusRisk) await refuseMissedHalts({ target, signal }, planned)
      return planned
    },
  })
  const result = await change(procedure, intent, { consents: consentsOf(options), isDryRun })
  throwFailure(result)
  const names = result.plan.operations.flatMap((one) =>
    one.kind === 'stop-replicas' || one.kind === 'start-replicas' ? one.replicas.map((replica) => replica.name) : [],
  )
  if (command === 'start' && result.state === 'done') await forgetMissedHalts(procedure, names)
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
