import { timedLogText } from '@windlass/contract/log-text'
import { CodedError } from '@windlass/errors/coded-error'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import type { LogLine } from '@windlass/target/target'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'

const nothingRuns = 'Nothing is running. For another project, pass --file; for a cluster, pass --env.'

const usualLines = 50
const mostLines = 1_000_000

/** Prints the logs of the replicas, each line with its replica and time; with `--json` each line is a document. */
export async function logs(
  options: RunningFlags & {
    readonly component: string | undefined
    readonly follow: boolean
    readonly tail?: number | undefined
    /** Milliseconds. */
    readonly since?: number | undefined
    readonly previous: boolean
  },
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context)
  const { stdout } = context.terminal
  const unwanted = AbortSignal.any([context.interruption.drain, stdout.abandoned])
  const observation = await target.observe({ signal: unwanted })
  if (observation.resources.length === 0) context.terminal.stderr.write(`${nothingRuns}\n`)
  const stopped = (target.keptLogs?.() ?? []).map(({ component, ...replica }) => ({ component, replicas: [replica] }))
  const workload = workloadNamed(options.component, observation.resources)
  const { replicaName, ...chosen } = selection(workload?.component ?? options.component, [
    ...observation.resources,
    ...stopped,
  ])
  const lines = target.logs({
    ...chosen,
    follow: options.follow,
    tailLines: options.tail ?? (options.since === undefined ? usualLines : mostLines),
    sinceMs: options.since === undefined ? undefined : Date.now() - options.since,
    previous: options.previous,
    signal: unwanted,
  })
  try {
    for await (const line of inTimeOrder(lines, options)) {
      const [pod = ''] = line.replica.split('/', 1)
      if ((replicaName !== undefined && pod !== replicaName) || (workload && !workload.isPod(pod, line.cronJob)))
        continue
      const text =
        context.format === 'json' ? JSON.stringify(line) : `${line.replica} | ${timedLogText(line, Date.now())}`
      stdout.write(`${text}\n`)
    }
  } catch (error) {
    // Ctrl-C and `| head` are the normal ways to stop following.
    if (!unwanted.aborted) throw error
  }
  return done(undefined)
}

/** The workload of manifests or a chart with this name, unless a component or a replica has it. */
function workloadNamed(name: string | undefined, resources: readonly ObservedResource[]) {
  const has = ({ replicas }: ObservedResource, pod: string | undefined) => replicas.some((one) => one.name === pod)
  if (resources.some((one) => one.component === name || has(one, name))) return undefined
  const named = resources.filter(
    ({ id, area, replicas }) => id.endsWith(`/${name}`) && (replicas.length > 0 || area === 'workloads'),
  )
  const [first] = named
  if (first === undefined) return undefined
  // Pods that start later are known only by their names.
  const isPod = (pod: string, cronJob: string | undefined) =>
    cronJob === undefined
      ? pod.startsWith(`${name}-`) && !resources.some((one) => !named.includes(one) && has(one, pod))
      : cronJob === name
  return { component: first.component, isPod }
}

export interface Selection {
  readonly component?: string
  readonly replica?: number
  /** The name tells replicas with the same ordinal apart: manifests and charts may have several workloads. */
  readonly replicaName?: string
}

/** `node` is a component, `node-0` a replica of it. Throws `WINDLASS_USAGE` for a name that is neither. */
export function selection(
  name: string | undefined,
  resources: readonly {
    readonly component: string
    readonly replicas: readonly Pick<ObservedReplica, 'name' | 'ordinal'>[]
  }[],
): Selection {
  if (name === undefined) return {}
  const components = resources.map((resource) => resource.component)
  if (components.includes(name)) return { component: name }
  const replicas = resources.flatMap(({ component, replicas }) =>
    replicas.map((replica) => ({ component, ...replica })),
  )
  const found = replicas.find((replica) => replica.name === name)
  if (found !== undefined) {
    const { component, ordinal: replica } = found
    const alike = replicas.filter((one) => one.component === component && one.ordinal === replica && one.name !== name)
    return alike.length === 0 ? { component, replica } : { component, replica, replicaName: name }
  }
  const names = [...new Set([...components, ...replicas.map((replica) => replica.name)])]
  throw new CodedError('WINDLASS_USAGE', `Windlass runs no component or replica \`${name}\`.`, {
    hint: names.length === 0 ? nothingRuns : `Use one of: ${names.join(', ')}.`,
    details: { name, names },
  })
}

/** While a log is followed, lines that arrive within this time are sorted together. It is also their longest delay. */
const gatherMs = 100

/** Merges the lines of several replicas by time. Those of one replica keep their order, even if its clock was set back. */
export async function* inTimeOrder(
  lines: AsyncIterable<LogLine>,
  { follow }: { readonly follow: boolean },
): AsyncGenerator<LogLine> {
  const reader = lines[Symbol.asyncIterator]()
  const latest = new Map<string, number>()
  let gathered: { readonly line: LogLine; readonly timeMs: number }[] = []
  let next = reader.next()
  try {
    while ((await next).done !== true) {
      const quiet = Promise.withResolvers<undefined>()
      const timer = follow ? setTimeout(() => quiet.resolve(undefined), gatherMs) : undefined
      // If a log cannot be read, the lines gathered so far are printed before the outer loop throws the error.
      const arrival = () => (follow ? Promise.race([next, quiet.promise]) : next).catch(() => undefined)
      let found = await arrival()
      while (found?.done === false) {
        const { replica } = found.value
        const timeMs = Math.max(found.value.timeMs ?? 0, latest.get(replica) ?? 0)
        latest.set(replica, timeMs)
        gathered.push({ line: found.value, timeMs })
        next = reader.next()
        found = await arrival()
      }
      clearTimeout(timer)
      for (const { line } of gathered.toSorted((a, b) => a.timeMs - b.timeMs)) yield line
      gathered = []
    }
  } finally {
    await reader.return?.()
  }
}
