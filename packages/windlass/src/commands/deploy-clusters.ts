import { mayFail } from '@windlass/errors/may-fail'
import { currentRelease, readRecentReleases } from '@windlass/rollout/history'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext, CommandResult } from '../command.ts'
import { openClusters } from '../failover/clusters.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { commandWords } from '../load/command-words.ts'
import { withVerdictShown } from '../reporters/verdict-report.ts'
import { type DeployArguments, deploy } from './deploy.ts'

/** Deploys to one cluster after the other, each verified before the next. */
export async function deployClusters(options: DeployArguments, context: CommandContext): Promise<CommandResult> {
  return (await startChains(options, context)) ?? (await onEveryCluster(deploy, { isChanging: true })(options, context))
}

/**
 * A chain that has most of its nodes in other clusters cannot be verified in the first one alone. Until any cluster
 * has a verified release, its nodes are first started in all of them, with what they need. Returns a start that failed.
 */
async function startChains(options: DeployArguments, context: CommandContext): Promise<CommandResult | undefined> {
  const { file, env: environment, dryRun, wait, component } = options
  if (environment === undefined || dryRun || options.buildOnly || wait === false || component !== undefined)
    return undefined
  await using clusters = await openClusters({ file, environment }, context)
  const chains = dependentChains(clusters.answering[0]?.stack)
  if (chains.length === 0 || clusters.silent.size > 0) return undefined
  const signal = context.interruption.drain
  const histories = await Promise.all(
    clusters.answering.map(({ target }) => readRecentReleases({ records: target.records, signal }).catch(mayFail())),
  )
  if (histories.some((releases) => releases === undefined || currentRelease(releases) !== undefined)) return undefined
  context.terminal.stderr.write(`${chains.join(', ')} first starts in all clusters: no single one has a quorum\n`)
  for (const { name, stack } of clusters.answering) {
    const first = new Set(chains.filter((chain) => stack.components[chain] !== undefined))
    for (const waiting of first) for (const needed of stack.components[waiting]?.needs ?? []) first.add(needed)
    if (first.size === 0) continue
    const result = await deploy(
      { ...options, env: `${environment}/${name}`, component: [...first], wait: false },
      context,
    )
    const shown = withVerdictShown(result, commandWords(options, undefined, context).windlass)
    if (shown.exitCode !== 0) return { ...shown, data: { clusters: { [name]: shown.data } } }
  }
  return undefined
}

function dependentChains(stack: Stack | undefined): readonly string[] {
  return Object.entries(stack?.elsewhere ?? {}).flatMap(([name, others]) => {
    const chain = stack?.components[name]
    return chain?.kind === 'chain' && chain.replicas <= others.reduce((sum, { nodes }) => sum + nodes, 0) ? name : []
  })
}
