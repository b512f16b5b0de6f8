import { EventEmitter, on } from 'node:events'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { timedLogText } from '@windlass/interfaces/log-text'
import { isDiskFull } from '@windlass/local/disk-reserve'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import type { LogLine } from '@windlass/target/target'
import { commandNameOf, findWorkload } from '@windlass/target/workload-names'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'

const nothingRuns =
  'Nothing is running. `windlass up` starts a stack on this machine. For another project, pass --file; for a cluster, pass --env.'

const usualLines = 50
const mostLines = 1_000_000

/** Prints the logs of the replicas, each line with its replica and time; with `--json` each line is a document. */
export async function logs(
  options: RunningFlags & {
    readonly component: readonly string[]
    readonly follow: boolean
    readonly tail?: number | 'all' | undefined
    /** The age of the oldest line, in milliseconds. */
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
  if (target.keptLogs && isDiskFull(context.home))
    context.terminal.stderr.write(`The disk of ${context.home} is full, so new log lines are lost.\n`)
  const stopped = (target.keptLogs?.() ?? []).map(({ component, ...replica }) => ({ component, replicas: [replica] }))
  const names = options.component.length > 0 ? options.component : [undefined]
  const sources = names.map((name) => sourceNamed(name, observation.resources, stopped))
  const { follow, previous, since, tail = since === undefined ? usualLines : 'all' } = options
  const ended = new AbortController()
  const request = {
    follow,
    previous,
    tailLines: tail === 'all' ? mostLines : tail,
    sinceMs: since === undefined ? undefined : Date.now() - since,
    signal: AbortSignal.any([unwanted, ended.signal]),
  }
  // Names may overlap, as `node` and `node-0` do. The first source that has a replica gives all its lines.
  const sourceOfReplica = new Map<string, object>()
  const named = sources.map(async function* (source) {
    for await (const line of target.logs({ ...source.chosen, ...request })) {
      if (!source.has(line) || (sourceOfReplica.get(line.replica) ?? source) !== source) continue
      sourceOfReplica.set(line.replica, source)
      yield line
    }
  })
  try {
    for await (const line of inTimeOrder(interleaved(named), options)) {
      const text =
        context.format === 'json' ? JSON.stringify(line) : `${line.replica} | ${timedLogText(line, Date.now())}`
      stdout.write(`${text}\n`)
    }
  } catch (error) {
    // Ctrl-C and `| head` are the normal ways to stop following.
    if (!unwanted.aborted) throw error
  } finally {
    ended.abort()
  }
  return done(undefined)
}

/** Says which logs to request for a component, a workload or a replica, and which lines belong to it. */
function sourceNamed(
  name: string | undefined,
  resources: readonly ObservedResource[],
  stopped: readonly NamedReplicas[],
) {
  const workload = workloadNamed(name, resources)
  const { replicaName, resource: _, ...chosen } = selection(workload?.component ?? name, [...resources, ...stopped])
  const has = ({ replica, cronJob }: LogLine) => {
    const [pod = ''] = replica.split('/', 1)
    return pod === (replicaName ?? pod) && (workload?.isPod(pod, cronJob) ?? true)
  }
  return { chosen, has }
}

/** The workload of manifests or a chart with this name, unless a component or a replica has it. */
function workloadNamed(word: string | undefined, resources: readonly ObservedResource[]) {
  const has = ({ replicas }: ObservedResource, pod: string | undefined) => replicas.some((one) => one.name === pod)
  if (resources.some((one) => one.component === word || has(one, word))) return undefined
  const workload = findWorkload(word, resources)
  const name = workload?.name ?? word
  const named = resources.filter(({ id, area, replicas }) =>
    workload ? id === workload.id : id.endsWith(`/${name}`) && (replicas.length > 0 || area === 'workloads'),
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

interface NamedReplicas {
  readonly id?: string
  readonly component: string
  readonly replicas: readonly Pick<ObservedReplica, 'name' | 'ordinal'>[]
}

export interface Selection {
  readonly component?: string
  /** The id of the only workload that is meant. */
  readonly resource?: string
  readonly replica?: number
  /** The name tells replicas with the same ordinal apart: manifests and charts may have several workloads. */
  readonly replicaName?: string
}

/** `node` is a component, `node-0` a replica of it, and `api` may be a workload. Throws `WINDLASS_USAGE` for any other name. */
export function selection(name: string | undefined, resources: readonly NamedReplicas[]): Selection {
  if (name === undefined) return {}
  const components = resources.map((resource) => resource.component)
  if (components.includes(name)) return { component: name }
  const replicas = resources.flatMap(({ component, replicas }) =>
    replicas.map((replica) => ({ component, ...replica })),
  )
  // `port-forward` names a replica `node/2` or `node/POD`. The workloads of one component may share ordinals.
  const slashed = replicas.filter((one) => [one.ordinal, one.name].some((part) => `${one.component}/${part}` === name))
  const [only] = slashed
  if (only && slashed.length === 1) return selection(only.name, resources)
  const found = replicas.find((replica) => replica.name === name)
  if (found !== undefined) {
    const { component, ordinal: replica } = found
    const alike = replicas.filter((one) => one.component === component && one.ordinal === replica && one.name !== name)
    return alike.length === 0 ? { component, replica } : { component, replica, replicaName: name }
  }
  const owned = resources.map(({ id = '', component }) => ({ id, component }))
  const workload = findWorkload(name, owned)
  if (workload !== undefined) return { component: workload.component, resource: workload.id }
  const workloads = owned.map((one) => commandNameOf(one, owned))
  const names = [...new Set([...components, ...workloads, ...replicas.map((replica) => replica.name)])]
  throw new CodedError('WINDLASS_USAGE', `Windlass runs no component or replica \`${name}\`.`, {
    hint: names.length === 0 ? nothingRuns : `Use one of: ${names.join(', ')}.`,
    details: { name, names },
  })
}

/** Yields the lines of several logs as they arrive. If one fails, its error follows the lines that have arrived. */
export async function* interleaved(logs: readonly AsyncIterable<LogLine>[]): AsyncGenerator<LogLine> {
  const events = new EventEmitter()
  const arrivals = on(events, 'line', { close: ['end'] })
  const reading = Promise.all(
    logs.map(async (log) => {
      for await (const line of log) events.emit('line', line)
    }),
  )
  const end = () => events.emit('end')
  reading.then(end, end)
  for await (const [line] of arrivals) yield line
  await reading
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
      const arrival = () => (follow ? Promise.race([next, quiet.promise]) : next).catch(mayFail())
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
