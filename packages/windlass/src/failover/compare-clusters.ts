import { type CheckResult, fails, type Outcome, passes, warns } from '@windlass/cluster/check-result'
import { comparedDepthBlocks } from '@windlass/facts/chain-facts'
import { systemClock } from '@windlass/facts/clock'
import { type NodeQuestion, sourceOf } from '@windlass/facts/node-source'
import { isStandby } from '@windlass/stack/failover'
import { runningStack } from '../load/wanted-stack.ts'
import type { Cluster, Clusters } from './clusters.ts'

/** Checks what no single cluster can see: that each chain is the same in all of them, and that one of them is active. */
export async function compareClusters(clusters: Clusters, signal: AbortSignal): Promise<readonly CheckResult[]> {
  const roles = await judgeRoles(clusters, signal)
  const chains = await compareChains(clusters.answering, signal)
  return roles === undefined ? chains : [{ id: 'roles', title: 'Active cluster', ...roles }, ...chains]
}

async function judgeRoles({ answering, roles }: Clusters, signal: AbortSignal): Promise<Outcome | undefined> {
  if (roles === undefined) return undefined
  const { active, moving } = roles
  const remedy = `Run \`windlass failover --to ${moving?.to ?? active}\`.`
  const back = `${remedy} To serve from ${active} again, run \`windlass failover --to ${active}\`.`
  if (moving !== undefined) return fails(`The failover from ${active} to ${moving.to} is not finished.`, back)
  for (const { name, target } of answering) {
    const running = await runningStack(target.records, signal)
    if (running !== undefined && isStandby(running) === (name === active))
      return fails(`${active}, but ${name} still has the release of its former role.`, remedy)
  }
  return passes(active)
}

/** Compares the blocks that the clusters have below the lowest of their heads. */
export async function compareChains(
  clusters: readonly Cluster[],
  signal: AbortSignal,
): Promise<readonly CheckResult[]> {
  const chains = new Set(clusters.flatMap(({ stack }) => Object.keys(stack.elsewhere ?? {})))
  const compared = [...chains].map(async (component): Promise<CheckResult> => {
    const ask = async <T>(question: NodeQuestion<T>) =>
      (await Promise.all(clusters.map((cluster) => firstAnswer(cluster, { component, signal }, question)))).flat()
    const check = { id: 'chain', title: component, component }
    const heads = await ask(async (source, node) => {
      const head = await source.head(node)
      return head.state === 'silent' ? undefined : head.height
    })
    if (heads.length === 0) return { ...check, ...warns('No node answers.') }
    const height = Math.max(0, Math.min(...heads.map(({ value }) => value)) - comparedDepthBlocks)
    const blocks = await ask(async (source, node) => {
      const found = await source.hashesAt(node, [height])
      return found.state === 'silent' ? undefined : found.hashes[height]
    })
    const at = `at height ${heads.map(({ value, name }) => `${value} in ${name}`).join(', ')}`
    if (new Set(blocks.map(({ value }) => value)).size <= 1)
      return { ...check, ...passes(`${at}; block ${height} is ${blocks[0]?.value ?? 'unknown'}`) }
    const hashes = blocks.map(({ name, value }) => `${value} in ${name}`).join(', ')
    const remedy =
      'The nodes of the clusters do not reach each other, or have different rules: see `windlass diagnose`.'
    return { ...check, ...fails(`${at}, but on different chains: block ${height} is ${hashes}`, remedy) }
  })
  return Promise.all(compared)
}

/** The answer of the first node of the cluster that has one. */
async function firstAnswer<T>(
  { name, stack, target }: Cluster,
  { component, signal }: { readonly component: string; readonly signal: AbortSignal },
  ask: NodeQuestion<T>,
) {
  const chain = stack.components[component]
  if (chain?.kind !== 'chain') return []
  const { chainWorkload } = await import('@windlass/render/chain-workload')
  const spec = chainWorkload(chain).gates.find((gate) => gate.kind === 'chain')
  for (let ordinal = 0; spec !== undefined && ordinal < chain.replicas; ordinal++) {
    const value = await ask(sourceOf(spec), { target, clock: systemClock, signal, component, ordinal, spec })
    if (value !== undefined) return [{ name, value }]
  }
  return []
}
