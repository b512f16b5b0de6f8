import { clientLabel } from '@windlass/interfaces/watcher-config'
import type { Stack } from '@windlass/stack/stack'
import type { IService } from 'kubernetes-models/v1'
import type { KubernetesObject } from '../object/object.ts'
import { judgedChains } from '../object/with-watcher.ts'

const clientPorts: ReadonlySet<string | undefined> = new Set(['rpc', 'ws', 'beacon'])

/** Lets the Services for clients select by the label that the watcher changes on a wrong node. Peers use other Services. */
export function withJudgedServices(
  stack: Stack,
  name: string,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  if (!judgedChains(stack).includes(name)) return objects
  return objects.map((object) => {
    const { spec = {} } = object as IService
    const isForClients =
      object.kind === 'Service' && spec.clusterIP !== 'None' && spec.ports?.some((port) => clientPorts.has(port.name))
    if (!isForClients) return object
    return {
      ...object,
      spec: { ...spec, selector: { ...spec.selector, [clientLabel]: object.metadata.labels?.[clientLabel] } },
    }
  })
}
