import { currentRelease, readRecentReleases } from '@windlass/rollout/history'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { openClusters } from '../release/clusters.ts'
import { onEveryCluster } from '../release/every-cluster.ts'
import { deploy } from './deploy.ts'

/** Deploys to one cluster after the other, each verified before the next. */
export const deployClusters = onEveryCluster(deploy, { isChanging: true, prepare: startChains })

/**
 * A chain that has most of its nodes in other clusters cannot be verified in the first one alone. Until any cluster
 * has a verified release, its nodes are first started in all of them.
 */
async function startChains(options: Parameters<typeof deploy>[0], context: CommandContext): Promise<void> {
  const { file, env: environment = '', dryRun, wait, component } = options
  if (dryRun || wait === false || component !== undefined) return
  await using clusters = await openClusters({ file, environment }, context)
  const chains = dependentChains(clusters.answering[0]?.stack)
  if (chains.length === 0 || clusters.silent.size > 0) return
  const signal = context.interruption.drain
  const histories = await Promise.all(
    clusters.answering.map(({ target }) =>
      readRecentReleases({ records: target.records, signal }).catch(() => undefined),
    ),
  )
  if (histories.some((releases) => releases === undefined || currentRelease(releases) !== undefined)) return
  context.terminal.stderr.write(`${chains.join(', ')} first starts in all clusters: no single one has a quorum\n`)
  for (const { name, stack } of clusters.answering) {
    const present = chains.filter((chain) => stack.components[chain] !== undefined)
    if (present.length > 0)
      await deploy({ ...options, env: `${environment}/${name}`, component: present, wait: false }, context)
  }
}

function dependentChains(stack: Stack | undefined): readonly string[] {
  return Object.entries(stack?.elsewhere ?? {}).flatMap(([name, others]) => {
    const chain = stack?.components[name]
    return chain?.kind === 'chain' && chain.replicas <= others.reduce((sum, { nodes }) => sum + nodes, 0) ? name : []
  })
}
