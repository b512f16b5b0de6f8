import { peersVariable } from '../components/settings/peers.ts'
import { isRecord, recordAt, valueAt } from '../path.ts'
import type { Elsewhere } from '../stack.ts'

type Fields = Readonly<Record<string, unknown>>

interface Surroundings {
  readonly elsewhere: Elsewhere | undefined
  /** Whether the file sets a key of a component to null. The merge of overrides removes such keys. */
  readonly isNull: (name: string, key: string) => boolean
}

/**
 * Adds to the raw components of a file the volumes and load balancers that follow from their other settings. A stored release does
 * not pass through here, so `set` and `scale` neither add nor remove one.
 */
export function withClusterDefaults(components: Fields, { elsewhere, isNull }: Surroundings): Fields {
  const completed = Object.entries(components).map(([name, one]) => {
    if (!isRecord(one)) return [name, one]
    if (needsVolume(one) && !isNull(name, 'storage')) return [name, { ...one, storage: { size: '10Gi' } }]
    if (!needsPeerBalancer(one, elsewhere?.[name])) return [name, one]
    return [name, { ...one, loadBalancers: { p2p: true, ...recordAt(one, ['loadBalancers']) } }]
  })
  return Object.fromEntries(completed)
}

/** Without a Redis, a detector has its labels, limits and history in files. Two versions of a `rollout` cannot share a volume. */
function needsVolume(component: Fields): boolean {
  const others = ['storage', 'cache', 'redis', 'rollout']
  return component['kind'] === 'detector' && others.every((key) => component[key] === undefined)
}

function needsPeerBalancer(component: Fields, elsewhere: Elsewhere[string] = []): boolean {
  const { kind, client = 'windlass', peers = [], loadBalancers = {} } = component
  if (kind !== 'chain' || client !== 'windlass' || !isRecord(loadBalancers)) return false
  const hasPeers =
    (Array.isArray(peers) && peers.length > 0) || valueAt(component, ['env', peersVariable]) !== undefined
  return hasPeers || elsewhere.length > 0
}
