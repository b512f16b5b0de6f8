import { type CheckResult, fails, type Outcome, passes, warns } from '@windlass/cluster/check-result'
import { comparedDepthBlocks } from '@windlass/rollout/chain-facts'
import { systemClock } from '@windlass/rollout/clock'
import { callRpc } from '@windlass/rollout/replica-call'
import { isStandby } from '@windlass/stack/failover'
import { z } from 'zod'
import type { Cluster, Clusters } from './clusters.ts'
import { runningStack } from './wanted-stack.ts'

const blockSchema = z.object({ number: z.coerce.number(), hash: z.string() })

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
  if (moving !== undefined) return fails(`The failover from ${active} to ${moving.to} is not finished.`, remedy)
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
    const ask = async (block: string) => {
      const found = await Promise.all(clusters.map((cluster) => blockIn(cluster, { component, block, signal })))
      return found.flatMap((one) => one ?? [])
    }
    const check = { id: 'chain', title: component, component }
    const heads = await ask('latest')
    if (heads.length === 0) return { ...check, ...warns('No node answers.') }
    const height = Math.max(0, Math.min(...heads.map(({ number }) => number)) - comparedDepthBlocks)
    const blocks = await ask(`0x${height.toString(16)}`)
    const at = `at height ${heads.map(({ number, name }) => `${number} in ${name}`).join(', ')}`
    if (new Set(blocks.map(({ hash }) => hash)).size <= 1)
      return { ...check, ...passes(`${at}; block ${height} is ${blocks[0]?.hash ?? 'unknown'}`) }
    const hashes = blocks.map(({ name, hash }) => `${hash} in ${name}`).join(', ')
    const remedy =
      'The nodes of the clusters do not reach each other, or have different rules: see `windlass diagnose`.'
    return { ...check, ...fails(`${at}, but on different chains: block ${height} is ${hashes}`, remedy) }
  })
  return Promise.all(compared)
}

/** A block, from the first node of the cluster that has it. */
async function blockIn(
  { name, stack, target }: Cluster,
  { component, block, signal }: { readonly component: string; readonly block: string; readonly signal: AbortSignal },
) {
  const chain = stack.components[component]
  const calls = [{ method: 'eth_getBlockByNumber', params: [block, false] }]
  for (let ordinal = 0; chain?.kind === 'chain' && ordinal < chain.replicas; ordinal++) {
    const answers = await callRpc({ target, clock: systemClock, signal, component, ordinal, port: 'rpc', calls })
    const found = answers.state === 'answered' ? blockSchema.safeParse(answers.results[0]).data : undefined
    if (found !== undefined) return { name, ...found }
  }
  return undefined
}
