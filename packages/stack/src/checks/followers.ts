import { alternatives, type StackFinding } from '../finding.ts'
import type { Stack } from '../stack.ts'

/** Reports each `follows` that names an unknown chain. It takes the whole stack, because external chains are no components. */
export function followerFindings({ components, externalChains = {} }: Stack): readonly StackFinding[] {
  const all = Object.entries(components)
  const chains = [
    ...all.flatMap(([name, one]) => (one.kind === 'chain' ? name : Object.keys(('chains' in one && one.chains) || {}))),
    ...Object.keys(externalChains),
  ]
  const followed = all.flatMap(([name, one]) => {
    const path = ['components', name, 'follows']
    if (one.kind === 'service') return one.follows ? [{ path, chain: one.follows.chain }] : []
    const services = Object.entries((one.kind === 'compose' && one.follows) || {})
    return services.map(([service, { chain }]) => ({ path: [...path, service], chain }))
  })
  return followed
    .filter(({ chain }) => !chains.includes(chain))
    .map(({ path, chain }) => ({
      path: [...path, 'chain'],
      message: `there is no chain named \`${chain}\``,
      hint: 'Name a component of kind chain, or an entry of `chains`. For a provider, add a chain with `client: external`.',
      ...alternatives(chain, chains),
    }))
}
