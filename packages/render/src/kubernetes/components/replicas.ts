import type { GateSpec } from '@windlass/interfaces/gate-spec'
import type { ComponentOf } from '@windlass/stack/component'
import type { ComponentObjects, ObjectContext } from '../../object/context.ts'
import type { KubernetesObject } from '../../object/object.ts'
import { portsOf } from '../../object/ports.ts'
import { stickiness } from '../ingress/sticky-cookie.ts'
import { autoscaler } from '../objects/autoscaler.ts'
import { clusterService, headlessService } from '../objects/services.ts'
import type { ComponentStorage } from '../objects/storage.ts'
import { deployment, disruptionBudget, replacedTogether, statefulSet } from '../objects/workloads.ts'
import { backupObjects } from './backup.ts'
import type { ComponentPods } from './component-pods.ts'

/**
 * Interchangeable replicas, or replicas with a volume each, behind one Service, with their disruption budget, autoscaler
 * and backup.
 */
export function servingReplicas(
  context: ObjectContext & { readonly component: ComponentOf<'service' | 'detector'> },
  { template, storage, supporting }: ComponentPods,
  gates: readonly GateSpec[],
): ComponentObjects {
  const { component, stack, name } = context
  const workload = storage === undefined ? deployment(context, template) : statefulSet(context, template, storage)
  const ports = portsOf(component).map((port) => port.name)
  return {
    objects: [
      ...supporting,
      ...(storage === undefined ? [] : [...storage.objects, headlessService(context)]),
      ...(ports.length === 0 ? [] : [clusterService(context, ports, stickiness(stack, name))]),
      workload,
      disruptionBudget(context, 'all-but-one'),
      ...autoscaler(context, storage === undefined ? 'Deployment' : 'StatefulSet'),
      ...backupObjects(context),
    ],
    workload: replacedTogether(context, workload, gates),
  }
}

/** Replicas with a fixed name and a volume each, with their Services, disruption budget, jobs and backup. */
export function storingReplicas(
  context: ObjectContext & { readonly component: ComponentOf<'broker' | 'cache' | 'database'> },
  { template, storage, supporting }: ComponentPods<ComponentStorage>,
  {
    services,
    jobs = [],
  }: { readonly services: readonly KubernetesObject[]; readonly jobs?: readonly KubernetesObject[] },
): ComponentObjects {
  const set = statefulSet(context, template, storage)
  const running = [headlessService(context), ...services, set, disruptionBudget(context, 'one')]
  return {
    objects: [...supporting, ...storage.objects, ...running, ...jobs, ...backupObjects(context)],
    workload: replacedTogether(context, set),
  }
}
