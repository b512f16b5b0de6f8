import { keepsData } from '@windlass/interfaces/keeps-data'
import { maySign, signingOf } from '@windlass/interfaces/signing'
import type { Component } from '../component.ts'
import { chainSchema } from '../components/chain.ts'
import { copiesOf, moves } from '../derived/failover.ts'
import type { Environment } from '../environment.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import { isRecord, type Path, recordAt, valueAt } from '../path.ts'
import type { Elsewhere, Stack } from '../stack.ts'
import { environmentComponents } from './environment-components.ts'
import { clustersOf, type EnvironmentChoice } from './place.ts'

/** The nodes that each chain has in the other clusters of the environment; undefined if it has no others. */
export function nodesElsewhere(description: unknown, place: EnvironmentChoice): Elsewhere | undefined {
  const { environment, cluster } = place
  if (cluster === undefined) return undefined
  const others = clustersOf(description, environment).filter((other) => other !== cluster)
  const chains = Object.entries(recordAt(description, ['components'])).filter(
    ([, component]) => isRecord(component) && component['kind'] === 'chain',
  )
  return Object.fromEntries(
    chains.map(([name]) => {
      const present = others.flatMap((other) => {
        const { components } = environmentComponents(description, { environment, cluster: other })
        const chain = chainSchema.safeParse(components[name]).data
        if (chain === undefined || chain.enabled === false) return []
        const domain = valueAt(description, ['environments', environment, 'clusters', other, 'domain'])
        return [
          { cluster: other, nodes: chain.replicas, peer: peerAt(domain, name, chain.loadBalancers.publicP2pPort) },
        ]
      })
      return [name, present]
    }),
  )
}

function peerAt(domain: unknown, component: string, port: number): string | undefined {
  if (typeof domain !== 'string') return undefined
  return /^[\d.]+$/.test(domain) ? `/ip4/${domain}/tcp/${port}` : `/dns4/${component}.${domain}/tcp/${port}`
}

/**
 * Completes the stack of one of several clusters. A component that runs in all of them has other data in each, and so a
 * place of its own for the copies.
 */
export function inCluster(
  stack: Stack & { readonly cluster: string },
  { clusters = {}, failover }: Environment,
): Stack {
  const { cluster } = stack
  const [active = cluster] = Object.keys(clusters)
  const components = structuredClone(stack.components)
  const placed = {
    ...stack,
    components,
    domain: clusters[cluster]?.domain,
    failover: failover && { ...failover, active },
  }
  for (const [name, component] of Object.entries(components)) {
    const copies = copiesOf(component)
    if (copies !== undefined && !moves(placed, name)) copies.to += `/${cluster}`
  }
  return placed
}

/** Reports what goes wrong between the clusters of an environment, or in a failover from one to another. */
export function clusterFindings(description: unknown, stack: Stack): readonly StackFinding[] {
  const path = ['environments', stack.environment, 'failover']
  if (stack.cluster === undefined) {
    const hint = 'List the `clusters` of the environment; the first is the active one.'
    return valueAt(description, path) === undefined
      ? []
      : [{ path, at: 'key', message: 'needs a second cluster', hint }]
  }
  const names = Object.keys(recordAt(description, ['components']))
  const { everywhere = [], replicated = {} } = stack.failover ?? {}
  const listed = [
    ...everywhere.map((name, index) => ({ name, path: [...path, 'everywhere', index] })),
    ...Object.keys(replicated).map((name) => ({ name, path: [...path, 'replicated', name] })),
  ]
  const unknown = listed.flatMap(({ name, path }): StackFinding[] => {
    const message = `there is no component named \`${name}\``
    const finding = { path, message, hint: 'Use the name of a component in this file.', ...alternatives(name, names) }
    return names.includes(name) ? [] : [finding]
  })
  return [...unknown, ...sharedKeys(description, stack), ...(stack.failover ? unmovable(description, stack) : [])]
}

/** The fields that may hold the keys with which a component signs or identifies itself. */
function keyFields(component: Component): readonly Path[] {
  const own = [['keys'], ['signers'], ['publicKeys']]
  const namesKeys = component.kind === 'validator' || (component.kind === 'chain' && component.signers !== undefined)
  if (namesKeys || !maySign(signingOf(component))) return own
  if (component.kind === 'manifests') return [['path'], ['objects']]
  // Without any override, a chart renders the same keys everywhere.
  if (component.kind === 'chart') return [[]]
  return [...own, ...Object.keys('secrets' in component ? component.secrets : {}).map((name) => ['secrets', name])]
}

/** Reports keys that an earlier cluster has, too. A Secret that exists is another one in each cluster. */
function sharedKeys(description: unknown, stack: Stack): readonly StackFinding[] {
  const { environment, cluster, components } = stack
  const clusters = clustersOf(description, environment)
  const written = (name: string | undefined) =>
    environmentComponents(description, { environment, cluster: name }).components
  const own = written(cluster)
  return clusters.slice(0, clusters.indexOf(cluster ?? '')).flatMap((other) => {
    const theirs = written(other)
    const running = Object.entries(components).filter(
      ([name]) => valueAt(theirs, [name, 'enabled']) !== false && !moves(stack, name),
    )
    const keysAt = (described: unknown, path: Path) =>
      [valueAt(described, path) ?? []]
        .flat()
        .flatMap((key) => (valueAt(key, ['from']) === 'existing' ? [] : JSON.stringify(key)))
    const remedy = `Give each cluster its own under \`clusters.${cluster}.overrides\`, or disable the component there.`
    return running.flatMap(([name, component]) =>
      keyFields(component)
        .map((field) => [name, ...field])
        .filter((path) => keysAt(own, path).some((key) => keysAt(theirs, path).includes(key)))
        .map((path): StackFinding => {
          const place = { path: ['components', ...path], at: 'key' } as const
          // Files of others may refer to Secrets that differ between the clusters.
          const isCertain = 'secrets' in component && (path[1] !== 'secrets' || signingOf(component) === 'yes')
          if (isCertain) return { ...place, message: `${other} and ${cluster} would use the same keys`, hint: remedy }
          const message = `${other} and ${cluster} may sign with the same keys`
          return { ...place, severity: 'warning', message, hint: `${remedy} If it holds no key, set \`signs: false\`.` }
        }),
    )
  })
}

/** Reports components that would lack their data or what they need. */
function unmovable(description: unknown, stack: Stack): readonly StackFinding[] {
  const written = environmentComponents(description, stack).components
  return Object.entries(stack.components).flatMap(([name, component]): readonly StackFinding[] => {
    const place = { path: ['components', name], at: 'key' } as const
    if (!moves(stack, name))
      return component.needs
        .filter((need) => moves(stack, need))
        .map((need) => ({
          ...place,
          message: `runs in every cluster, but needs \`${need}\`, which runs only in the active one`,
          hint: `Use \`talksTo\` for \`${need}\`, or list it under \`failover.everywhere\`.`,
        }))
    const to = copiesOf(component)?.to
    if (to?.startsWith('claim:')) {
      const hint = 'Keep them on S3, SFTP or a REST server that every cluster reaches.'
      return [{ ...place, message: 'its copies are lost with the cluster', hint }]
    }
    // A detector learns again, so the volume that it has by default does not hold up a failover.
    const hasDefaultVolume = component.kind === 'detector' && valueAt(written, [name, 'storage']) === undefined
    if (to !== undefined || !keepsData(component) || hasDefaultVolume) return []
    const severity = stack.tier === 'production' ? 'error' : 'warning'
    const hint = 'Give its `backup` `copies`, or list it under `failover.replicated` if it replicates by itself.'
    return [{ ...place, severity, message: 'would start without its data after a failover', hint }]
  })
}
