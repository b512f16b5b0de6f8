import { isDeepStrictEqual } from 'node:util'
import { componentsIn, type StoredComponent } from '@windlass/stack/stored-stack'
import type { Observation } from '@windlass/target/observation'
import type { DescribedRelease } from '../store/described-release.ts'

/** What a release changes in a chain of Windlass's own node that has a genesis. */
export interface OwnChainChange {
  /** The `config` of the wanted genesis as JSON, if stored blocks may contradict it: it changes, or a node is not ready. */
  readonly disputedForks: string | undefined
  /** The signers that the nodes begin to vote against, in lower case. */
  readonly newVotesAgainst: readonly string[]
  /** The votes that the nodes no longer cast, and do not reverse either. Addresses are in lower case. */
  readonly withdrawnVotes: readonly (readonly [address: string, isFor: boolean])[]
}

/** Compares the wanted chains with those of the last good release, and of the `later` ones. Returns the changes by resource id. Pure. */
export function ownChainChanges(
  wanted: DescribedRelease,
  { deployed, later }: { readonly deployed: DescribedRelease | undefined; readonly later: readonly DescribedRelease[] },
  observation: Observation,
): ReadonlyMap<string, OwnChainChange> {
  const changes = wanted.rendered.workloads.flatMap(({ resource, component }) => {
    const [now, before, ...tried] = [wanted, deployed, ...later].map(
      (release) => componentsIn(release?.description)[component],
    )
    if (now?.kind !== 'chain' || now.genesis === undefined) return []
    const replicas = observation.resources.find(({ id }) => id === resource)?.replicas ?? []
    const isReady = replicas.length > 0 && replicas.every(({ readiness }) => readiness.state === 'ready')
    const isDisputed = !isReady || [before, ...tried].some((one) => !isDeepStrictEqual(now.genesis, one?.genesis))
    const earlier = before?.kind === 'chain' ? opposedBy(before.config.signerVotes) : []
    const kept = new Map(votesOf(now))
    const change: OwnChainChange = {
      disputedForks: isDisputed ? JSON.stringify(now.genesis['config']) : undefined,
      newVotesAgainst: opposedBy(now.config.signerVotes).filter((address) => !earlier.includes(address)),
      withdrawnVotes: [...new Map([before, ...tried].flatMap(votesOf))].filter(([address]) => !kept.has(address)),
    }
    return [[resource, change] as const]
  })
  return new Map(changes)
}

function votesOf(component: StoredComponent | undefined) {
  const votes = component?.kind === 'chain' ? component.config.signerVotes : undefined
  return Object.entries(votes ?? {}).map(([address, isFor]) => [address.toLowerCase(), isFor] as const)
}

function opposedBy(votes: Readonly<Record<string, boolean>> = {}): readonly string[] {
  return Object.entries(votes).flatMap(([address, isFor]) => (isFor ? [] : address.toLowerCase()))
}
