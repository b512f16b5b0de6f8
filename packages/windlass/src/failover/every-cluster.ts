import { describeError } from '@windlass/errors/describe-error'
import {
  type CommandContext,
  type CommandData,
  type CommandResult,
  type Execute,
  type ExitCode,
  exitCode,
  shownLines,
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
  across: Across<Options, Data> = {},
): Execute<Options> {
  return async (options, context) => {
    const { env: environment } = options
    const clusters = await clustersOf(options, context)
    if (environment === undefined || clusters.length === 0) return await execute(options, context)
    const chosen = (await across.choose?.(options, context)) ?? clusters
    const runs: ClusterRun<Data>[] = []
    for (const cluster of chosen) {
      const run = await runOn(cluster, execute, { ...options, env: `${environment}/${cluster}` }, context)
      runs.push(run)
      const hasFailed = run.result.exitCode !== exitCode.done
      if (context.format === 'text' && (across.join === undefined || hasFailed))
        context.terminal.stdout.write(`${cluster}: ${shownLines(run.result, context).join('\n')}\n\n`)
      if (context.interruption.drain.aborted || (across.isChanging && hasFailed)) break
    }
    const left = clusters.filter((cluster) => !runs.some((run) => run.cluster === cluster))
    const isCompared = across.apart !== undefined && left.length === 0 && !context.interruption.drain.aborted
    const checks = isCompared ? await compared({ file: options.file, environment }, context) : undefined
    return summaryOf({ environment, runs, left, checks }, across)
  }
}

interface ClusterRun<Data> {
  readonly cluster: string
  readonly result: CommandResult
  /** The data of a command that has succeeded. */
  readonly data: Data | undefined
  readonly failsStrict: boolean
}

/** Runs a command on one cluster. An error is its result: the state of the other clusters is still worth knowing. */
async function runOn<Options extends RunningFlags, Data extends CommandData>(
  cluster: string,
  execute: Execute<Options, Data>,
  flags: Options,
  context: CommandContext,
): Promise<ClusterRun<Data>> {
  const { failsStrict, withVerdictShown } = await import('../reporters/verdict-report.ts')
  let ended: CommandResult
  let data: Data | undefined
  try {
    const result = await execute(flags, context)
    ended = result
    if (result.exitCode === exitCode.done) data = result.data
  } catch (error) {
    ended = { exitCode: exitCodeOf(error), data: { error: describeError(error) }, lines: errorLines(error) }
  }
  return {
    cluster,
    result: withVerdictShown(ended, commandWords(flags, undefined, context).windlass),
    data,
    failsStrict: context.verification?.isStrict === true && ended.verdict !== undefined && failsStrict(ended.verdict),
  }
}

interface EnvironmentRun<Data> {
  readonly environment: string
  readonly runs: readonly ClusterRun<Data>[]
  /** The clusters in which nothing was done. */
  readonly left: readonly string[]
  /** The comparison of the clusters, if one was made. */
  readonly checks: Awaited<ReturnType<typeof compared>> | undefined
}

function summaryOf<Data>(
  { environment, runs, left, checks }: EnvironmentRun<Data>,
  { apart, join }: Pick<Across<never, Data>, 'apart' | 'join'>,
): CommandResult {
  const namesOf = (chosen: typeof runs) => chosen.map(({ cluster }) => cluster).join(', ')
  const failed = runs.filter(({ result }) => result.exitCode !== exitCode.done)
  const isApart = checks?.some(({ state }) => state === 'fail') ?? false
  const succeeded = isApart
    ? 'the clusters disagree'
    : `${left.length === 0 ? 'all clusters' : namesOf(runs)} succeeded`
  const verdict = failed.length === 0 ? succeeded : `${namesOf(failed)} did not succeed`
  const untouched = left.length === 0 ? '' : `; nothing was done in ${left.join(', ')}`
  const codes = runs.flatMap(({ result, failsStrict }) => [result.exitCode, failsStrict ? exitCode.failed : 0])
  const found = new Map(runs.flatMap(({ cluster, data }) => (data === undefined ? [] : [[cluster, data] as const])))
  return {
    exitCode: Math.max(...codes, (isApart && apart) || 0) as ExitCode,
    data: { clusters: Object.fromEntries(runs.map(({ cluster, result }) => [cluster, result.data])), checks },
    lines: [
      ...(join?.(found) ?? []),
      ...resultLines(checks ?? []),
      ...(join && failed.length === 0 ? [] : [`${environment}: ${verdict}${untouched}`]),
    ],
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
