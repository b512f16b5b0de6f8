import type { FollowerSpec, Follows } from '@windlass/interfaces/follower-spec'
import { nameFrom } from '@windlass/stack/name'
import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'
import { unrenderable } from './unrenderable.ts'

const leastLagBlocks = 5
const leastStallSeconds = 60

/** Lists the settings `follows` of a stack, by the name of their workload. */
function followersIn({ components }: Stack): ReadonlyMap<string, Follows> {
  const followers = new Map<string, Follows>()
  for (const [name, component] of Object.entries(components)) {
    if (component.kind === 'service' && component.follows) followers.set(name, component.follows)
    if (component.kind !== 'compose') continue
    for (const [service, follows] of Object.entries(component.follows ?? {}))
      followers.set(nameFrom(service), { ...follows, port: `port-${follows.port}` })
  }
  return followers
}

/** Adds to each workload the chain that it follows. */
export function withFollowers(rendered: Rendered, stack: Stack): Rendered {
  const followers = followersIn(stack)
  const workloads = rendered.workloads.map((workload) => {
    const follows = followers.get(workload.component)
    return follows ? { ...workload, follows: specOf(workload.component, follows, rendered) } : workload
  })
  return { ...rendered, workloads }
}

function specOf(component: string, follows: Follows, { workloads }: Rendered): FollowerSpec {
  const chains = workloads.filter(({ gates }) => gates.some(({ kind }) => kind === 'chain'))
  const chain = chains.find((one) => [follows.chain, nameFrom(follows.chain)].includes(one.component))
  const gate = chain?.gates.find((one) => one.kind === 'chain')
  if (chain === undefined || gate === undefined) {
    const names = chains.map((one) => one.component).join(', ') || 'none'
    throw unrenderable(component, `it follows \`${follows.chain}\`, but the chains of the release are: ${names}`)
  }
  const { blockTimeSeconds } = gate
  const {
    maxLagBlocks = Math.max(leastLagBlocks, gate.maxLagBlocks),
    stallSeconds = Math.max(leastStallSeconds, maxLagBlocks * blockTimeSeconds),
  } = follows
  return { ...follows, chain: chain.component, maxLagBlocks, stallSeconds, blockTimeSeconds }
}
