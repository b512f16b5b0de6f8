import type { IPod } from 'kubernetes-models/v1'
import type { Live } from '../api/live/live-object.ts'

/** A Secret that a pod reads, and the key that it reads; `undefined` if it reads all keys. */
export interface WantedSecretKey {
  readonly secret: string
  readonly key: string | undefined
  /** Whether the pod starts without it. */
  readonly optional: boolean
}

type PodLike = Pick<Live<IPod>, 'spec'>

/** The keys of Secrets that pods read, as files or as variables. */
export function secretKeysOfPods(pods: readonly PodLike[]): readonly WantedSecretKey[] {
  return pods.flatMap(({ spec }) => {
    const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]
    const variables = containers.flatMap(({ env = [] }) => env.map(({ valueFrom }) => valueFrom?.secretKeyRef))
    const files = (spec?.volumes ?? []).flatMap(({ secret, projected }) => [
      secret && { ...secret, name: secret.secretName },
      ...(projected?.sources ?? []).map((source) => source.secret),
    ])
    const whole = [
      ...containers.flatMap(({ envFrom = [] }) => envFrom.map(({ secretRef }) => secretRef)),
      ...(spec?.imagePullSecrets ?? []),
    ]
    return [
      ...variables.flatMap((source) => keysOf(source, source && [source])),
      ...files.flatMap((source) => keysOf(source, source?.items)),
      ...whole.flatMap((source) => keysOf(source, undefined)),
    ]
  })
}

function keysOf(
  source: { readonly name?: string | undefined; readonly optional?: boolean | undefined } | undefined,
  items: readonly { readonly key: string }[] | undefined,
): readonly WantedSecretKey[] {
  if (source?.name === undefined) return []
  const { name: secret, optional = false } = source
  return items === undefined
    ? [{ secret, key: undefined, optional }]
    : items.map(({ key }) => ({ secret, key, optional }))
}

/** Names of the Secrets that pods read. */
export function secretsOfPods(pods: readonly PodLike[]): readonly string[] {
  return distinct(secretKeysOfPods(pods).map(({ secret }) => secret))
}

/** Names of the claims that pods mount. */
export function claimsOfPods(pods: readonly Live<IPod>[]): readonly string[] {
  return distinct(pods.flatMap(({ spec }) => spec?.volumes ?? []).map((one) => one.persistentVolumeClaim?.claimName))
}

/** Names of the nodes that pods run on. */
export function nodesOfPods(pods: readonly Live<IPod>[]): readonly string[] {
  return distinct(pods.map(({ spec }) => spec?.nodeName))
}

function distinct(names: readonly (string | undefined)[]): readonly string[] {
  return [...new Set(names.filter((name) => name !== undefined))].toSorted()
}
