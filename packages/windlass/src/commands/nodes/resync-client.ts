import { ledgerDirectory } from '@windlass/interfaces/block-removal'
import type { AnyOperationOf, RunnablePlan } from '@windlass/rollout/action-operation'
import { change } from '@windlass/rollout/change'
import { consentsOf } from '@windlass/rollout/consent'
import type { FilesOf } from '@windlass/rollout/release-context'
import { clientResyncIntent } from '@windlass/rollout/resync-client'
import { nodeFilesOf } from '@windlass/stack/node-files'
import type { Stack } from '@windlass/stack/stack'
import { knownStack } from '@windlass/stack/stored-stack'
import { type CommandContext, type CommandResult, done, usageError } from '../../command.ts'
import { commandWords } from '../../load/command-words.ts'
import { openRunningTarget } from '../../load/running-release.ts'
import { actionResult, throwFailure } from '../../operate/action-result.ts'
import { agrees } from '../../operate/agrees.ts'
import { procedureOf } from '../../operate/procedure.ts'
import { chooseReporter } from '../../reporters/rollout/choose-reporter.ts'
import { stepLines } from '../../reporters/rollout/step-reporter.ts'
import type { ResyncFlags } from './resync-source.ts'

/** Lets Windlass's own node or one client of an Ethereum node sync again, or gives it its old database back. */
export async function resyncClient(options: ResyncFlags, context: CommandContext): Promise<CommandResult> {
  const { replica: node, client, undo: isUndo } = options
  await using target = await openRunningTarget(options, context, 'resync', node)
  using reporter = chooseReporter(context, stepLines)
  const changeContext = procedureOf('resync', target, context, reporter)
  const intent = clientResyncIntent(changeContext, {
    ...options,
    node,
    isUndo,
    filesIn: client ? nodesWithTwoClients : ownNodes,
    agrees(plan) {
      const reset = resetIn(plan)
      const step = reset ? `${node} stops, and ${reset.reason}.` : `${node} stops waiting.`
      return agrees([...plan.warnings, step, 'Go on?'].join(' '), options.yes, context)
    },
  })
  const result = await change(changeContext, intent, { consents: consentsOf(options), isDryRun: options.dryRun })
  throwFailure(result, `If ${node} is stopped now, run \`windlass start ${node}\`.`)
  const how = resetIn(result.plan)?.how
  const subject = client ? `the ${client} client of ${node}` : node
  // Windlass's own node deletes its old chain once it has synced. The verdict says so, or what it lacks.
  const hasRunNode = result.plan.operations.some(({ kind }) => kind !== 'reset-directory')
  const hasSynced = !client && !isUndo && result.state === 'done' && hasRunNode
  const lacksBlocks = hasSynced && result.verdict.unverified.some(({ kind }) => kind === 'lost-blocks')
  const canUndo = how === 'keep' && (!hasSynced || lacksBlocks)
  const undo = commandWords(options, undefined, context).windlass(
    `resync ${node}${client ? ` --client ${client}` : ''} --undo`,
  )
  const directory = client ?? ledgerDirectory
  const until = client ? 'you delete it' : 'a peer has supplied that chain'
  const rest = {
    keep: canUndo
      ? [`its old database stays in its data as ${directory}.replaced-… until ${until}; to return to it: ${undo}`]
      : [],
    delete: ['its old database was deleted, because the disk has no room for two'],
    undo: [`the newer database stays in its data as ${directory}.rejected-… until you delete it`],
  }
  const synced = lacksBlocks ? 'runs without some of its former blocks' : 'has synced again'
  const outcome = hasSynced ? synced : 'begins with an empty database'
  const summary = `${subject} ${isUndo ? 'has its old database again' : outcome}`
  const data = { target: target.description, state: result.state, node, client, canUndo }
  const shown = actionResult(result, target, done(data, [summary]))
  const hasRun = result.state === 'done' || result.state === 'failed'
  return hasRun && how ? { ...shown, lines: [...shown.lines, ...rest[how]] } : shown
}

function resetIn({ operations }: RunnablePlan): AnyOperationOf<'reset-directory'> | undefined {
  return operations.find((operation) => operation.kind === 'reset-directory')
}

function ownNodes(description: Stack | undefined): FilesOf {
  const stack = knownStack(description)
  return (name) => nodeFilesOf(stack, name)
}

function nodesWithTwoClients(stack: Stack | undefined): FilesOf {
  const names = Object.entries(stack?.components ?? {}).flatMap(([name, component]) =>
    component.kind === 'chain' && component.beacon ? name : [],
  )
  if (stack === undefined || names.length === 0)
    throw usageError('--client is for an Ethereum node with a `beacon`.', 'Rebuild any other node with --from.')
  return (name) => (names.includes(name) ? nodeFilesOf(stack, name) : undefined)
}
