import { describeError } from '@windlass/errors/describe-error'
import type { CommandContext, CommandResult, Execute, ExitCode } from '../command.ts'
import { errorLines, exitCodeOf } from '../error-report.ts'
import { checkLines } from '../reporters/check-lines.ts'
import type { RunningFlags } from './running-release.ts'
import { clustersOf } from './stack-file.ts'

/**
 * Lets a command work on an environment that spans several clusters: on one after the other. A command that `changes`
 * them stops at the first that fails, so that the others keep running what they have. `--env production/eu` names one.
 * With `apart`, the clusters are compared at the end, and this is the exit code if they disagree.
 */
export function onEveryCluster<Options extends RunningFlags>(
  execute: Execute<Options>,
  purpose: 'reads' | 'changes',
  apart?: ExitCode,
): Execute<Options> {
  return async (options, context) => {
    const { env: environment } = options
    const { interruption, format, terminal } = context
    const signal = interruption.drain
    const clusters = await clustersOf(options, context)
    if (environment === undefined || clusters.length === 0) return await execute(options, context)
    const results = new Map<string, CommandResult>()
    for (const cluster of clusters) {
      const result = await resultOf(() => execute({ ...options, env: `${environment}/${cluster}` }, context))
      results.set(cluster, result)
      if (format === 'text') terminal.stdout.write([...result.lines, '', ''].join('\n'))
      if (signal.aborted || (purpose === 'changes' && result.exitCode !== 0)) break
    }
    const failed = [...results].flatMap(([cluster, { exitCode }]) => (exitCode === 0 ? [] : [cluster]))
    const left = clusters.filter((cluster) => !results.has(cluster))
    const isCompared = apart !== undefined && left.length === 0 && !signal.aborted
    const checks = isCompared ? await compared({ file: options.file, environment }, context) : []
    const isApart = checks.some(({ state }) => state === 'fail')
    const succeeded = isApart ? 'the clusters disagree' : 'all clusters succeeded'
    const verdict = failed.length === 0 ? succeeded : `${failed.join(', ')} did not succeed`
    const untouched = left.length === 0 ? '' : `; nothing was done in ${left.join(', ')}`
    const codes = [...results.values()].map(({ exitCode }) => exitCode)
    return {
      exitCode: Math.max(...codes, (isApart && apart) || 0) as ExitCode,
      data: {
        clusters: Object.fromEntries([...results].map(([cluster, { data }]) => [cluster, data])),
        checks: isCompared ? checks : undefined,
      },
      lines: [...checkLines(checks).slice(0, -2), `${environment}: ${verdict}${untouched}`],
    }
  }
}

async function compared(
  place: { readonly file: string | undefined; readonly environment: string },
  context: CommandContext,
) {
  const [{ openClusters }, { compareClusters }] = await Promise.all([
    import('./clusters.ts'),
    import('./compare-clusters.ts'),
  ])
  await using clusters = await openClusters(place, context)
  return await compareClusters(clusters, context.interruption.drain)
}

/** An error of one cluster is its result: the state of the others is still worth knowing. */
async function resultOf(execute: () => CommandResult | Promise<CommandResult>): Promise<CommandResult> {
  try {
    return await execute()
  } catch (error) {
    return { exitCode: exitCodeOf(error), data: { error: describeError(error) }, lines: errorLines(error) }
  }
}
