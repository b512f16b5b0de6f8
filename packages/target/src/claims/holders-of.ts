import { type ComposeContainer, hiddenValues, type Mount } from '@windlass/interfaces/container-settings'
import { isRecord } from '@windlass/interfaces/json-text'
import { type DataFields, keepsData } from '@windlass/interfaces/keeps-data'
import { looksSecret } from '@windlass/interfaces/secret-names'
import { maySign, type SigningFields, signingOf } from '@windlass/interfaces/signing'
import { digestOf } from '../canonical-json.ts'
import { guardsVote } from '../object-traits.ts'
import { type ProcessReplica, type ProcessSet, processSetSchema } from '../process-set.ts'
import { type Rendered, type Resource, storedValuesAnnotation } from '../resource.ts'
import { objectBody } from '../resource-body.ts'
import { type BodyClaims, type Claim, type Holder, pathClaims, secretIdsOf } from './claim.ts'
import { objectClaims } from './object-claims.ts'

type SecretSource = Readonly<Partial<Record<'from' | 'path' | 'name' | 'key' | 'variable', string>>>

/** The fields of a stored component that claims come from. */
interface StoredComponent extends SigningFields, DataFields {
  readonly secrets?: Readonly<Record<string, SecretSource>>
  readonly signers?: SecretSource
  readonly keys?: SecretSource
  readonly containers?: readonly { readonly service: string }[]
  readonly run?: readonly string[]
  readonly args?: readonly string[]
  readonly directory?: string
  readonly client?: string
  readonly publicKeys?: readonly string[]
  readonly remoteSigner?: string
  readonly slashingHistory?: SecretSource
  readonly importedHistory?: { readonly lastSigned: Readonly<Record<string, { readonly targetEpoch: number }>> }
  readonly newHistoryUntil?: string
}

type StoredComponents = Readonly<Record<string, StoredComponent>>

interface DescribedRelease {
  readonly rendered: Rendered
  /** The stack that it was rendered from, if that is known. */
  readonly description?: { readonly components: Readonly<Record<string, object>> } | undefined
}

/**
 * Derives the keys, data and ports that each workload of a release holds. Claims are no part of a release, so they restart
 * nothing.
 */
export function holdersOf({ rendered, description }: DescribedRelease): readonly Holder[] {
  const components = (description?.components ?? {}) as StoredComponents
  return rendered.resources.flatMap((resource) => {
    if (resource.trialOf !== undefined) return []
    const gates = rendered.workloads.find((workload) => workload.resource === resource.id)?.gates ?? []
    const tellsPower = gates.some((gate) => gate.kind === 'chain' && gate.custom?.requests.power !== undefined)
    return bodyClaims(resource, components).map(({ part, ...claims }): Holder => {
      const component = ownerOf(resource, part, components)
      const { kind, facts, publicKeys = [], newHistoryUntil, run, args, env, directory } = component
      const signs = signingOf(component, part)
      return {
        ...claims,
        resource: resource.id,
        component: resource.component,
        digest: resource.digest,
        signs,
        keys: [...publicKeys],
        inputs: [...describedSecrets(component), ...claims.inputs],
        storedSecrets: storedSecrets(rendered, claims),
        program: run && digestOf({ run, args, env, directory }),
        namedKeys: namedKeys(component),
        declaresData: keepsData(component) || maySign(signs),
        isChain: gates.some((gate) => gate.kind === 'chain'),
        mayHavePower: tellsPower || guardsVote(resource),
        keepsVotes: kind !== 'chain' || facts !== undefined,
        newHistoryUntilMs: newHistoryUntil === undefined ? undefined : Date.parse(newHistoryUntil),
        slashingHistory: kind === 'validator' ? slashingHistoryOf(component) : undefined,
      }
    })
  })
}

function bodyClaims(resource: Resource, components: StoredComponents): readonly BodyClaims[] {
  const { body, component } = resource
  if (!isRecord(body)) return []
  if (body['kind'] !== 'processes') {
    const { kind = 'manifests' } = components[component] ?? {}
    return objectClaims(resource, kind === 'manifests' || kind === 'chart')
  }
  // The target reports an invalid body when it is applied.
  const set = processSetSchema.safeParse(body).data
  return set ? processClaims(resource, set) : []
}

/** Compose services and adopted chains have component names of their own, which the description lacks. */
function ownerOf({ component }: Resource, part: string | undefined, components: StoredComponents): StoredComponent {
  const all = Object.values(components)
  const project = all.find(({ containers }) => containers?.some(({ service }) => service === part))
  return project ?? components[component] ?? all.find(({ chains = {} }) => Object.hasOwn(chains, component)) ?? {}
}

/** A rendered Secret is named after its component. Only the source of the value shows that two components get the same one. */
function describedSecrets({ kind, secrets = {}, signers, keys }: StoredComponent): readonly Claim[] {
  const sources = Object.entries({ ...secrets, signers, keystores: kind === 'validator' ? keys : undefined })
  return sources.flatMap(([name, source]): readonly Claim[] => {
    // The pods themselves name a Secret that exists.
    if (source === undefined || source.from === 'existing') return []
    if (source.path !== undefined) return pathClaims(source.path)
    return [{ kind: 'secret', name: source.variable ?? name, id: digestOf(source) }]
  })
}

function namedKeys({ run, args = [], env = {}, directory }: StoredComponent): string[] {
  const words =
    run && directory
      ? [...run, ...args, ...Object.values(env)].flatMap((text) => [text, ...text.split(/[\s='"]+/)])
      : []
  const paths = words.filter((word) => /^[\w ./-]+$/.test(word) && /key|\.(hex|json)$/i.test(word))
  return [...new Set(paths.map((path) => (path.startsWith('/') ? path : `${directory}/${path}`)))]
}

function storedSecrets({ resources }: Rendered, claims: BodyClaims): string[] {
  const ids = new Set(secretIdsOf(claims))
  return resources.filter(({ id }) => ids.has(id)).map(secretVersionOf)
}

/** Returns a text that changes with the values of a Secret. An own one is named after them, and an adopted one has an annotation. */
export function secretVersionOf({ id, body }: Resource): string {
  const { metadata, data = null, stringData = null } = objectBody(body)
  return metadata?.annotations?.[storedValuesAnnotation] ?? digestOf([id, data, stringData])
}

function slashingHistoryOf(component: StoredComponent): Holder['slashingHistory'] {
  const { client = '', remoteSigner, slashingHistory, importedHistory } = component
  const epochs = Object.entries(importedHistory?.lastSigned ?? {}).map(([key, { targetEpoch }]) => [key, targetEpoch])
  return {
    client,
    isRemote: remoteSigner !== undefined,
    imports: slashingHistory && digestOf(slashingHistory),
    importedEpochs: importedHistory && Object.fromEntries(epochs),
  }
}

/** The claims of processes on one machine: those of an own program, or those of each compose service in the set. */
function processClaims({ id, component }: Resource, set: ProcessSet): readonly BodyClaims[] {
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
