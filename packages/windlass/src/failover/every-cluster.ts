import { describeError } from '@windlass/errors/describe-error'
import {
  type CommandContext,
  type CommandData,
  type CommandResult,
  type Execute,
  type ExitCode,
  exitCode,
} from '../command.ts'
import { errorLines, exitCodeOf } from '../error-report.ts'
import { commandWords } from '../load/command-words.ts'
import type { RunningFlags } from '../load/running-release.ts'
import { clustersOf } from '../load/stack-file.ts'
import { resultLines } from '../reporters/check-lines.ts'

interface Across<Options, Data> {
  /** The command stops at the first cluster that fails, so that the others keep running what they have. */
  readonly isChanging?: boolean
  /** The clusters are compared at the end, and this is the exit code if they disagree. */
  readonly apart?: ExitCode
  /** The clusters to work on, if not all. */
  readonly choose?: (options: Options, context: CommandContext) => Promise<readonly string[]>
  /** Makes one report from the data of all clusters that have succeeded. Without it, each cluster prints its own. */
  readonly join?: (found: ReadonlyMap<string, Data>) => readonly string[]
}

/** Lets a command work on an environment that spans several clusters: on one after the other. `--env production/eu` names one. */
export function onEveryCluster<Options extends RunningFlags, Data extends CommandData = CommandData>(
  execute: Execute<Options, Data>,
  { isChanging, apart, choose, join }: Across<Options, Data> = {},
): Execute<Options> {
  return async (options, context) => {
    const { env: environment } = options
    const { interruption, format, terminal } = context
    const signal = interruption.drain
    const clusters = await clustersOf(options, context)
    if (environment === undefined || clusters.length === 0) return await execute(options, context)
    const { failsStrict, withVerdictShown } = await import('../reporters/verdict-report.ts')
    const found = new Map<string, Data>()
    const results = new Map<string, CommandResult>()
    let isUnverified = false
    for (const cluster of (await choose?.(options, context)) ?? clusters) {
      const flags = { ...options, env: `${environment}/${cluster}` }
      const ended = await resultOf(async () => {
        const answer = await execute(flags, context)
        if (answer.exitCode === exitCode.done) found.set(cluster, answer.data)
        return answer
      })
      isUnverified ||= ended.verdict !== undefined && failsStrict(ended.verdict)
      const result = withVerdictShown(ended, commandWords(flags, undefined, context).windlass)
      results.set(cluster, result)
      if (format === 'text' && (join === undefined || result.exitCode !== 0))
        terminal.stdout.write(`${cluster}: ${result.lines.join('\n')}\n\n`)
      if (signal.aborted || (isChanging && result.exitCode !== 0)) break
    }
    const failed = [...results].flatMap(([cluster, { exitCode }]) => (exitCode === 0 ? [] : [cluster]))
    const left = clusters.filter((cluster) => !results.has(cluster))
    const isCompared = apart !== undefined && left.length === 0 && !signal.aborted
    const checks = isCompared ? await compared({ file: options.file, environment }, context) : []
    const isApart = checks.some(({ state }) => state === 'fail')
    const succeeded = isApart
      ? 'the clusters disagree'
      : `${left.length === 0 ? 'all clusters' : [...results.keys()].join(', ')} succeeded`
    const verdict = failed.length === 0 ? succeeded : `${failed.join(', ')} did not succeed`
    const untouched = left.length === 0 ? '' : `; nothing was done in ${left.join(', ')}`
    const codes = [...results.values()].map((result) => result.exitCode)
    if (isUnverified && context.verification?.isStrict) codes.push(exitCode.failed)
    return {
      exitCode: Math.max(...codes, (isApart && apart) || 0) as ExitCode,
      data: {
        clusters: Object.fromEntries([...results].map(([cluster, { data }]) => [cluster, data])),
        checks: isCompared ? checks : undefined,
      },
      lines: [
        ...(join?.(found) ?? []),
        ...resultLines(checks),
        ...(join && failed.length === 0 ? [] : [`${environment}: ${verdict}${untouched}`]),
      ],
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
async function resultOf(execute: () => Promise<CommandResult>): Promise<CommandResult> {
  try {
    return await execute()
  } catch (error) {
    return { exitCode: exitCodeOf(error), data: { error: describeError(error) }, lines: errorLines(error) }
  }
}
