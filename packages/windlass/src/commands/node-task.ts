import { randomUUID } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { collectChainFacts } from '@windlass/rollout/chain-facts'
import { whyNotServing } from '@windlass/rollout/chain-problems'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import { withLock } from '@windlass/rollout/with-lock'
import { parseStack } from '@windlass/stack/stack'
import { type Execute, exitCode, usageError } from '../command.ts'
import { agrees } from '../release/agrees.ts'
import { procedureOf } from '../release/procedure.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { selection } from './logs.ts'
import { verifyRunning } from './verify.ts'

interface TaskFlags extends RunningFlags {
  readonly replica: string
  readonly arguments?: readonly string[]
  readonly acceptQuorumLoss: boolean
  readonly yes: boolean
}

const tasks = {
  resync: { clients: ['geth', 'reth', 'besu', 'nethermind'], effect: 'delete its chain, and sync it again' },
  prune: { clients: ['geth', 'reth'], effect: 'delete old blocks of its chain' },
}

/** Stops one Ethereum node while the others have their quorum, resyncs or prunes it, and runs the gates. */
export function nodeTask(kind: keyof typeof tasks): Execute<TaskFlags> {
  const { clients, effect } = tasks[kind]
  return async (options, context) => {
    await using target = await openRunningTarget(options, context, kind, options.replica)
    const procedure = procedureOf(kind, target, context, { emit: () => undefined })
    const task = async (lost: AbortSignal) => {
      const signal = AbortSignal.any([lost, procedure.signal])
      const { resources } = await target.observe({ signal })
      // In a cluster, `node-1` also names the pod `STACK-node-1`.
      const { name = options.replica } =
        resources.flatMap((resource) =>
          resource.replicas.filter((one) => `${resource.component}-${one.ordinal}` === options.replica),
        )[0] ?? {}
      const { component = '', replica: ordinal } = selection(name, resources)
      const release = expectedRelease(await readRecentReleases({ records: target.records, signal }))
      const workload = release?.rendered.workloads.find((candidate) => candidate.component === component)
      const spec = workload?.gates.find((gate) => gate.kind === 'chain')
      const chain = release?.description ? parseStack(release.description).components[component] : undefined
      if (ordinal === undefined || !workload || !spec || chain?.kind !== 'chain' || !clients.includes(chain.client))
        throw usageError(
          `Cannot ${kind} ${options.replica}.`,
          `Name one replica of a chain with ${clients.join(', ')}.`,
        )
      if (!(await agrees(`Stop ${options.replica} and ${effect}?`, options.yes, context))) return false
      const replicas = resources.find(({ id }) => id === workload.resource)?.replicas ?? []
      const facts = await collectChainFacts({ ...procedure, signal, component, spec, replicas })
      const others = facts.nodes.filter((node) => node.ordinal !== ordinal)
      const problems = others.flatMap((node) => whyNotServing(node, facts, spec) ?? [])
      const serving = others.length - problems.length
      if (serving < Math.min(spec.quorum, workload.replicas - 1) && !options.acceptQuorumLoss) {
        const message = [`${component} would lose its quorum: ${serving} of the other nodes serve`, ...problems]
        const hint = 'Nothing was changed. Wait for the other nodes, or pass --accept-quorum-loss.'
        throw new CodedError('WINDLASS_QUORUM', `${message.join('; ')}.`, { hint })
      }
      const id = randomUUID()
      const text = [id, kind, ...(options.arguments ?? [])].join(' ')
      context.terminal.stderr.write(`${options.replica}: stopping it to ${effect}\n`)
      const result = await target.runTask({ id: workload.resource, ordinal, name, text, signal })
      if (result.startsWith(`${id} 0\n`)) return true
      const output = result.split('\n').slice(1).join('\n').trim()
      throw new CodedError('WINDLASS_TASK_FAILED', `Cannot ${kind} ${options.replica}, which starts again: ${output}`, {
        hint: 'The whole output is task.log in its data directory. Arguments for the client follow `--`.',
      })
    }
    if (await withLock({ ...procedure, task })) return await verifyRunning(target, context)
    return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
  }
}
