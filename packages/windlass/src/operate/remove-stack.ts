import { mayFail } from '@windlass/errors/may-fail'
import { type RemoveResult, removeRelease } from '@windlass/rollout/remove-release'
import { type CommandContext, type CommandResult, type ExitCode, exitCode } from '../command.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { procedureOf } from './procedure.ts'

const exitCodes: Readonly<Record<RemoveResult['state'], ExitCode>> = {
  unchanged: exitCode.done,
  removed: exitCode.done,
  failed: exitCode.failed,
  interrupted: exitCode.interrupted,
}

/** Drains and stops the release on a target, showing the progress. Leaves a namespace that others manage as it is. */
export async function removeStack(options: {
  readonly target: OpenedTarget
  readonly command: string
  readonly environment: string
  readonly volumes: 'keep' | 'delete'
  /** The nodes whose ledger was gone before, and so is not kept. */
  readonly withoutLedger?: readonly string[]
  readonly signal: AbortSignal
  readonly context: CommandContext
}): Promise<CommandResult> {
  const { target, command, environment, volumes, signal, context } = options
  using reporter = chooseReporter(context)
  const remains = target.remains?.()
  const result = await removeRelease({
    ...procedureOf(command, target, context, reporter),
    volumes,
    environment,
    signal,
    findForeign: target.foreignBounds,
  })
  const left = exitCodes[result.state] === exitCode.done ? (remains?.(volumes) ?? []) : []
  const hasDeleted = exitCodes[result.state] === exitCode.done && volumes === 'delete'
  const kept = hasDeleted ? await target.place?.remainingData(signal).catch(mayFail({ signal })) : undefined
  return {
    exitCode: exitCodes[result.state],
    data: {
      target: target.description,
      state: result.state,
      verdict: result.verdict,
      volumes,
      left: left.length > 0 ? left : undefined,
      kept,
      warning: result.state === 'removed' ? result.release.paragraph : undefined,
    },
    lines:
      left.length > 0
        ? partialLines(left, volumes)
        : [...resultLines(result, volumes, options.withoutLedger), ...keptLines(kept)],
  }
}

/** Continues a sentence about the data that is kept. */
export function exceptLedgers(nodes: readonly string[]): string {
  return nodes.length === 0 ? '' : `, except the deleted ledger of ${nodes.join(' and of ')}`
}

function keptLines({ claims = [], snapshots = [] }: Partial<Record<'claims' | 'snapshots', readonly string[]>> = {}) {
  return [
    ...(claims.length > 0 ? [`these claims stay, with their data: ${claims.join(', ')}`] : []),
    ...(snapshots.length > 0 ? [`these snapshots stay: ${snapshots.join(', ')}`] : []),
  ]
}

function partialLines(left: readonly string[], volumes: 'keep' | 'delete'): readonly string[] {
  const [data, flag] = volumes === 'delete' ? ['deleted', ' --volumes'] : ['kept', '']
  return [
    `the services of the release are stopped, and their data is ${data}, but compose still has ${left.join(', ')}`,
    `to remove these too, run \`docker compose --profile "*" down --remove-orphans${flag}\``,
  ]
}

function resultLines(
  result: RemoveResult,
  volumes: 'keep' | 'delete',
  withoutLedger: readonly string[] = [],
): readonly string[] {
  const deleted = volumes === 'delete'
  switch (result.state) {
    case 'unchanged':
      return [deleted ? 'nothing was running; any data that Windlass had kept here was deleted' : 'nothing was running']
    case 'removed': {
      const { paragraph } = result.release
      return [
        deleted
          ? 'everything was stopped, and the data was deleted'
          : `everything is stopped; the data is kept${exceptLedgers(withoutLedger)}`,
        ...(paragraph === undefined ? [] : [`warning: ${paragraph}`]),
      ]
    }
    case 'failed':
      return [result.release.paragraph ?? result.failure.detail]
    case 'interrupted':
      return ['interrupted; run the command again to stop the rest']
  }
}
