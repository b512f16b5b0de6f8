import { type ComposeContainer, hiddenValues, type Mount } from '@windlass/interfaces/container-settings'
import { looksSecret } from '@windlass/interfaces/secret-names'
import type { ProcessReplica, ProcessSet } from '../process-set.ts'
import type { Resource } from '../resource.ts'
import { type BodyClaims, type Claim, pathClaims } from './claim.ts'

/** The claims of processes on one machine: those of an own program, or those of each compose service in the set. */
export function processClaims({ id, component }: Resource, set: ProcessSet): readonly BodyClaims[] {
  const services = Map.groupBy(set.replicas, ({ compose }) => compose?.service)
  return [...services].map(([service, replicas]) => {
    const compose = replicas[0]?.compose
    const name = service ?? component
    const mounts = compose?.mounts ?? set.container?.mounts ?? []
    const written = mounts.filter(isWritten).flatMap((mount) => mountClaims(name, mount))
    return {
      // A service changes its resource when it becomes a node of a chain.
      id: service === undefined ? id : `compose/${service}`,
      name,
      part: service,
      inputs: [...mounts.flatMap((mount) => mountClaims(name, mount)), ...(compose ? secretVariables(compose) : [])],
      // The image of a compose service may declare a volume, which is on record in the data directory.
      data: compose && written.length > 0 ? written : [...replicas.map(dataDirectory), ...written],
      mountPoints: [
        ...(set.container?.dataPath ? [{ volume: 'data', at: set.container.dataPath }] : []),
        ...mounts
          .filter(isWritten)
          .flatMap((mount) =>
            mountClaims(name, mount).map((claim) => ({ volume: claim.name, at: mount.target.replace(/\/$/, '') })),
          ),
      ],
      addresses: replicas.flatMap(addressesOf),
      replicas: replicas.length,
      drainMs: compose?.stopGraceMs ?? set.stopGraceMs,
      isJob: compose ? compose.kind === 'job' : set.restart.policy === 'on-failure',
      // The supervisor starts a replica only after its predecessor has ended.
      overlapsOn: [],
      outlivesRelease: false,
    }
  })
}

function dataDirectory({ name }: ProcessReplica): Claim {
  return { kind: 'directory', name }
}

function isWritten(mount: Mount): boolean {
  return mount.kind !== 'text' && !mount.options.includes('ro')
}

function mountClaims(holder: string, mount: Mount): readonly Claim[] {
  if (mount.kind === 'path') return pathClaims(mount.source)
  if (mount.kind === 'text') return hiddenSecret(mount.target, mount.text)
  if (mount.name === undefined) return [{ kind: 'anonymous-volume', name: `${holder} at ${mount.target}` }]
  return [{ kind: 'volume', name: mount.name }]
}

function secretVariables({ variables }: ComposeContainer): readonly Claim[] {
  return Object.entries(variables).flatMap(([name, value]) => (looksSecret(name) ? hiddenSecret(name, value) : []))
}

/** A release has a placeholder instead of a secret value, and equal values have the same placeholder. */
function hiddenSecret(name: string, text: string): readonly Claim[] {
  return (text.match(hiddenValues) ?? []).map((id) => ({ kind: 'secret', name, id }))
}

function addressesOf({ name, ports, compose }: ProcessReplica): readonly Claim[] {
  const addresses = Object.values(ports).map((port): Claim => ({ kind: 'port', name: String(port) }))
  addresses.push({ kind: 'replica', name })
  if (compose) addresses.push({ kind: 'container', name: compose.name })
  return addresses
}
