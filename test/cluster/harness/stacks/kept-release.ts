import { CommandPlace } from '../command-place.ts'
import { standIn } from './stand-in.ts'
import { standInImages, standInStore } from './stand-in-components.ts'

/**
 * A store, and a hand-written StatefulSet `kept` with a volume, in a component of kind `manifests`; its pod runs on the
 * node `machine` if possible. The quota does not account for hand-written objects, but the headroom for the store has
 * room for this volume.
 */
export async function keptRelease({ machine }: { readonly machine?: string } = {}): Promise<CommandPlace> {
  const storage = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '16Mi' } } }
  const { body } = await standIn({
    name: 'kept',
    kind: 'StatefulSet',
    container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    pod: machine !== undefined ? preferring(machine) : undefined,
    spec: { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: storage }] },
  })
  const store = { ...standInStore, storage: { size: '128Mi' } }
  const components = { store, kept: { kind: 'manifests', objects: [body] } }
  return CommandPlace.make({ stack: { components }, images: await standInImages() })
}

function preferring(machine: string) {
  const isThere = { key: 'kubernetes.io/hostname', operator: 'In', values: [machine] }
  const preferred = [{ weight: 100, preference: { matchExpressions: [isThere] } }]
  return { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } } }
}
