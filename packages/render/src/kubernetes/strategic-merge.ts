import { isRecord } from '@windlass/stack/path'

/**
 * Lists in Kubernetes objects whose elements are merged by a key instead of being replaced, with their possible keys.
 * Source: `x-kubernetes-patch-merge-key` in the OpenAPI document of Kubernetes.
 */
const mergeKeys: Readonly<Record<string, readonly string[]>> = {
  containers: ['name'],
  env: ['name'],
  ephemeralContainers: ['name'],
  hostAliases: ['ip'],
  imagePullSecrets: ['name'],
  initContainers: ['name'],
  ports: ['containerPort', 'port'],
  topologySpreadConstraints: ['topologyKey'],
  volumeDevices: ['devicePath'],
  volumeMounts: ['mountPath'],
  volumes: ['name'],
}

export type Merged =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly path: readonly string[]; readonly reason: string }

/**
 * Merges `patch` into `base` as `kubectl patch --type strategic` does: maps by key, some lists by a key of their
 * elements, anything else as a whole; null removes a field. Fails if the patch removes a field that does not exist, or
 * replaces a map, a list or a scalar by a value of another shape: this is a misspelt or misplaced field.
 */
export function strategicMerge(base: unknown, patch: unknown, path: readonly string[] = []): Merged {
  const failed = (reason: string): Merged => ({ ok: false, path, reason })
  if (base === undefined) return { ok: true, value: withoutNulls(patch) }
  if (isRecord(base)) return isRecord(patch) ? mergedMap(base, patch, path) : failed('is a map, but the patch is not')
  if (!Array.isArray(base)) {
    const isScalar = !isRecord(patch) && !Array.isArray(patch)
    return isScalar ? { ok: true, value: patch } : failed('is a single value, but the patch is not')
  }
  if (!Array.isArray(patch)) return failed('is a list, but the patch is not')
  const key = mergeKeys[path.at(-1) ?? '']?.find((name) =>
    [...base, ...patch].every((one) => isRecord(one) && name in one),
  )
  return key === undefined ? { ok: true, value: patch } : mergedList(base, patch, key, path)
}

type JsonMap = Readonly<Record<string, unknown>>

function mergedMap(base: JsonMap, patch: JsonMap, path: readonly string[]): Merged {
  const value: Record<string, unknown> = { ...base }
  for (const [key, change] of Object.entries(patch)) {
    const inner = [...path, key]
    if (change === null) {
      if (!(key in base)) return { ok: false, path: inner, reason: 'does not exist, but the patch removes it' }
      delete value[key]
      continue
    }
    const merged = strategicMerge(base[key], change, inner)
    if (!merged.ok) return merged
    value[key] = merged.value
  }
  return { ok: true, value }
}

function mergedList(base: readonly JsonMap[], patch: readonly JsonMap[], key: string, path: readonly string[]): Merged {
  const value: unknown[] = [...base]
  for (const change of patch) {
    const index = base.findIndex((one) => one[key] === change[key])
    const merged = strategicMerge(base[index], change, [...path, String(change[key])])
    if (!merged.ok) return merged
    value.splice(index === -1 ? value.length : index, index === -1 ? 0 : 1, merged.value)
  }
  return { ok: true, value }
}

function withoutNulls(value: unknown): unknown {
  if (!isRecord(value)) return value
  const kept = Object.entries(value).filter(([, inner]) => inner !== null)
  return Object.fromEntries(kept.map(([key, inner]) => [key, withoutNulls(inner)]))
}
