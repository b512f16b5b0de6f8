import type { Storage } from '../components/settings/workload.ts'
import { usersOfCache } from '../derived/cache-eviction.ts'
import type { StackFinding } from '../finding.ts'
import { bytes, milliCpus } from '../quantity.ts'
import { mostReplicas } from '../replicas.ts'
import { eachComponent, type Findings } from './system.ts'

const amountOf = { cpu: milliCpus, memory: bytes } as const

/** Reports resource requests above their limits. */
export const checkResources = eachComponent(({ draft }) => {
  if (!('resources' in draft) || draft.resources === undefined) return []
  const { requests, limits } = draft.resources
  return (['cpu', 'memory'] as const)
    .filter((key) => amountOf[key](requests[key]) > amountOf[key](limits[key]))
    .map((key) => ({
      path: ['resources', 'requests', key],
      message: `is ${requests[key]}, more than the limit of ${limits[key]}`,
      hint: 'Lower the request or raise the limit; Kubernetes rejects such a pod.',
    }))
})

/** Reports autoscalers whose maximum is below their minimum number of replicas. */
export const checkAutoscaling = eachComponent(({ draft }) => {
  if (!('autoscaling' in draft) || draft.autoscaling === undefined) return []
  const { replicas = 1, autoscaling } = draft
  if (autoscaling.maxReplicas >= replicas) return []
  return {
    path: ['autoscaling', 'maxReplicas'],
    message: `is ${autoscaling.maxReplicas}, less than \`replicas\` (${replicas}), which is the minimum`,
    hint: 'Raise it, or lower `replicas`.',
  }
})

/** Reports volumes with more than one source, and fewer disks than the maximum number of replicas. */
export const checkVolumes = eachComponent(({ draft }) => {
  if (!('storage' in draft) || draft.storage === undefined) return []
  const replicas = mostReplicas('replicas' in draft ? draft : {})
  return [checkPlaces(draft.storage), checkDisks(draft.storage, replicas)]
})

function checkPlaces(storage: Storage): Findings {
  const places = (['class', 'provisioner', 'disks'] as const).filter((key) => storage[key] !== undefined)
  const second = places[1]
  if (second === undefined) return []
  return {
    path: ['storage', second],
    at: 'key',
    message: `volumes have more than one source: ${places.join(' and ')}`,
    hint: 'Keep one: an existing StorageClass, a provisioner for a new one, or disks.',
  }
}

function checkDisks({ disks }: Storage, replicas: number): Findings {
  if (disks === undefined || disks.length >= replicas) return []
  return {
    path: ['storage', 'disks'],
    at: 'key',
    message: `lists ${disks.length} disks for up to ${replicas} replicas; the others could not start`,
    hint: 'Add a disk for each replica, or lower autoscaling.maxReplicas.',
  }
}

/** A ConfigMap holds 1 MiB, minus some space for its labels and the keys that Windlass adds. */
const mostBytes = 2 ** 20 - 2 ** 14

/** Reports configuration that is too large for a ConfigMap. */
export const checkConfigSize = eachComponent(({ draft }) =>
  (['config', 'consensus'] as const).map((key): Findings => {
    const value: unknown = key in draft ? draft[key as keyof typeof draft] : undefined
    if (value === undefined) return []
    const size = Buffer.byteLength(JSON.stringify(value, null, 2))
    if (size <= mostBytes) return []
    const message = `has ${size} bytes, but a Kubernetes ConfigMap holds at most ${mostBytes}`
    return { path: [key], at: 'key', message, hint: 'Move large values into the image.' }
  }),
)

/** Memory that Redis needs relative to its data: copies while it saves, and client buffers. */
const overhead = 1.25

/**
 * Reports caches that would be OOM-killed before they evict, and caches of two servers, where neither is a majority.
 */
export const checkCaches = eachComponent(({ draft }) => {
  if (draft.kind !== 'cache') return []
  const findings: StackFinding[] = []
  const { replicas, config, resources } = draft
  if (replicas === 2)
    findings.push({
      path: ['replicas'],
      message: 'must not be 2: one surviving Sentinel is no majority and cannot elect a new master',
      hint: 'Use 1 for a single server, or 3 or more with Sentinels.',
    })
  if (config === undefined || resources === undefined) return findings
  const neededMi = Math.ceil(config.maxMemoryMiB * overhead)
  if (bytes(resources.limits.memory) < neededMi * 2 ** 20)
    findings.push({
      path: ['resources', 'limits', 'memory'],
      message: `is ${resources.limits.memory}, but must exceed config.maxMemoryMiB (${config.maxMemoryMiB}) by at least a quarter`,
      hint: `Raise it to at least ${neededMi}Mi, or lower config.maxMemoryMiB.`,
    })
  return findings
})

/** Reports a cache without `eviction` that a detector shares with other components. No default suits both. */
export const checkSharedCaches = eachComponent(({ draft, system, name }) => {
  if (draft.kind !== 'cache' || draft.config?.eviction !== undefined) return []
  const { detectors, others } = usersOfCache(Object.fromEntries(system.drafts), name)
  const isToDeploy = [name, ...detectors, ...others].some((one) => system.isToDeploy?.(one))
  if (detectors.length === 0 || others.length === 0 || !isToDeploy) return []
  return {
    path: ['config', 'eviction'],
    at: 'key',
    message: `is missing, and the cache holds the labels, limits and history of \`${detectors[0]}\` beside the data of \`${others[0]}\``,
    hint: 'Set volatile-lru, which evicts only keys that expire, or allkeys-lru, which evicts those of the detector too.',
  }
})
