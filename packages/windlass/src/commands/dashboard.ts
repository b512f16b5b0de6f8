import { systemClock } from '@windlass/facts/clock'
import { healthOf } from '@windlass/rollout/health'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { askClusters, type Clusters, type DescribedCluster } from '../failover/clusters.ts'
import { compareClusters } from '../failover/compare-clusters.ts'
import { untilAborted } from '../interruption.ts'
import { openRunningTarget } from '../load/running-release.ts'
import { clustersOf } from '../load/stack-file.ts'
import { loadWanted } from '../load/wanted-stack.ts'
import { authorizationOf, type DetectorFlags } from '../operate/call-detector.ts'
import { healthLines } from '../reporters/status-details.ts'
import { openTarget, sayTarget } from '../target/open-target.ts'
import { type ClusterRows, servePage } from './dashboard/serve-page.ts'

interface DashboardFlags extends Omit<DetectorFlags, 'component'> {
  readonly port: number
  readonly allowChanges: boolean
}

/** Serves a web page that shows the release, until Ctrl-C. Each cluster has a page of its own, which also lists the others. */
export async function dashboard(options: DashboardFlags, context: CommandContext): Promise<CommandResult> {
  const { allowChanges, file, env } = options
  const { interruption, terminal, format } = context
  const authorization = await authorizationOf(options, context)
  const names = await clustersOf(options, context)
  await using opened = new AsyncDisposableStack()
  const urls = new Map<string | undefined, string>()
  const all: DescribedCluster[] = []
  for (const name of names.length === 0 ? [undefined] : names) {
    const running = { file, env: name === undefined ? env : `${env}/${name}` }
    const stack =
      (file ?? name) === undefined ? undefined : (await loadWanted({ file, env: running.env }, context)).stack
    const target = opened.use(await (stack ? openTarget(stack, context) : openRunningTarget(running, context)))
    sayTarget(target, context, 'dashboard')
    if (name && stack) all.push({ name, stack, open: async () => target })
    const clusters = async (signal: AbortSignal) => {
      const rows = await clusterRows(await askClusters(all, signal), signal)
      return rows.map((row) => ({ ...row, url: row.name === name ? undefined : urls.get(row.name) }))
    }
    const flags = { running, described: running, allowChanges }
    const port = urls.size === 0 ? options.port : 0
    const page = await servePage({
      target,
      stack,
      flags,
      authorization,
      port,
      context,
      clusters: name ? clusters : undefined,
    })
    urls.set(name, opened.use(page).url)
  }
  const [url] = urls.values()
  terminal.stdout.write(format === 'json' ? `${JSON.stringify({ url })}\n` : `Open ${url}\nPress Ctrl-C to stop.\n`)
  await untilAborted(interruption.drain)
  return done(undefined)
}

async function clusterRows(clusters: Clusters, signal: AbortSignal): Promise<ClusterRows> {
  const answering = clusters.answering.map(async ({ name, target }) => {
    const health = await healthOf({ target, clock: systemClock, signal })
    return { name, isGood: health.state === 'healthy', text: healthLines(health).slice(0, 2).join(';') }
  })
  const [rows, checks] = await Promise.all([Promise.all(answering), compareClusters(clusters, signal)])
  return [
    ...rows,
    ...[...clusters.silent].map(([name, text]) => ({ name, isGood: false, text })),
    ...checks.map(({ title, state, detail }) => ({ name: `${title}:`, isGood: state === 'pass', text: detail })),
  ]
}
