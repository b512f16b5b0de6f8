import { randomUUID } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { type ActionFacts, actionIntent } from '@windlass/rollout/action-intent'
import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import { expectedRelease } from '@windlass/rollout/history'
import { planNodeTask } from '@windlass/rollout/plan-restart'
import type { ObservedReplica } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { type Execute, usageError } from '../../command.ts'
import { openRunningTarget, type RunningFlags } from '../../load/running-release.ts'
import { undoneResult } from '../../operate/action-result.ts'
import { agrees } from '../../operate/agrees.ts'
import { procedureOf } from '../../operate/procedure.ts'
import { stepReporter } from '../../reporters/rollout/step-reporter.ts'
import { replicaSelection } from '../restart.ts'
import { verifyRunning } from '../verify.ts'

export interface TaskFlags extends RunningFlags {
  readonly replica: string
  readonly arguments?: readonly string[]
  readonly acceptQuorumLoss: boolean
  readonly dryRun: boolean
  readonly yes: boolean
}

const tasks = {
  resync: {
    clients: ['geth', 'reth', 'besu', 'nethermind'],
    effect: 'delete the databases of both clients, with no --undo (--client chooses one)',
  },
  prune: { clients: ['geth', 'reth'], effect: 'delete old blocks of its chain' },
}

/** Stops one Ethereum node while the others have their quorum, resyncs or prunes it, and runs the gates. */
export function nodeTask(kind: keyof typeof tasks): Execute<TaskFlags> {
  const { effect } = tasks[kind]
  return async (options, context) => {
    await using target = await openRunningTarget(options, context, kind, options.replica)
    using reporter = stepReporter(context)
    const intent = actionIntent({
      what: `${kind} ${options.replica}`,

      plan(facts) {
        const node = chooseNode(kind, options.replica, facts)
        const task = { id: randomUUID(), words: [kind, ...(options.arguments ?? [])] }
        return planNodeTask({ ...node, task, effect })
      },
      agrees: () => agrees(`Stop ${options.replica} and ${effect}?`, options.yes, context),
    })
    const result = await change(procedureOf(kind, target, context, reporter), intent, {
      consents: consentsOf(options),
      isDryRun: options.dryRun,
    })
    reporter.rest()
    const failure = result.state === 'failed' ? result.action.failure : undefined
    if (failure !== undefined)
      throw new CodedError('WINDLASS_TASK_FAILED', failure.detail, {
        hint:
          failure.hint ?? 'The whole output is task.log in its data directory. Arguments for the client follow `--`.',
      })
    const after = result.state === 'done' ? result.action : undefined
    return undoneResult(result, target) ?? (await verifyRunning(target, context, { after }))
  }
}

interface ChosenNode {
  readonly rendered: Rendered
  readonly resource: Resource
  readonly replica: ObservedReplica
}

/** Throws `WINDLASS_USAGE` unless `name` is one node with a client that can do the task. */
function chooseNode(kind: keyof typeof tasks, name: string, { releases, observation }: ActionFacts): ChosenNode {
  const { clients } = tasks[kind]
  const { component = '', replica: ordinal } = replicaSelection(name, observation.resources)
  const release = expectedRelease(releases)
  const workload = release?.rendered.workloads.find((candidate) => candidate.component === component)
  const resource = release?.rendered.resources.find(({ id }) => id === workload?.resource)
  const chain = release?.description?.components[component]
  const replicas = observation.resources.find(({ id }) => id === resource?.id)?.replicas ?? []
  const isOnly = ordinal === undefined && replicas.length === 1
  const replica = replicas.find((candidate) => isOnly || candidate.ordinal === ordinal)
  const isAble = chain?.kind === 'chain' && clients.includes(chain.client)
  if (!release || !resource || !replica || !isAble)
    throw usageError(
      `Cannot ${kind} ${name}.`,
      `Name one replica of a chain with ${clients.join(', ')}.${kind === 'resync' ? " Any other node but Windlass's own needs --from." : ''}`,
    )
  return { rendered: release.rendered, resource, replica }
}
