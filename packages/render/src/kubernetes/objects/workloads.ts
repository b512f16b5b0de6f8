import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { digestOf } from '@windlass/target/canonical-json'
import type { IDeployment, IStatefulSet } from 'kubernetes-models/apps/v1'
import type { ICronJob, IJob } from 'kubernetes-models/batch/v1'
import type { IPodDisruptionBudget } from 'kubernetes-models/policy/v1'
import type { IPodTemplateSpec } from 'kubernetes-models/v1'
import { type ComponentObjects, metadataOf, type ObjectContext, ownPrefix } from '../../object/context.ts'
import { type KubernetesObject, type Manifest, resourceId } from '../../object/object.ts'
import { headlessServiceOf } from '../../object/service-names.ts'
import type { ComponentStorage } from './storage.ts'

type Named = Pick<ObjectContext, 'namespace' | 'labels' | 'objectName' | 'selector'>

/** Revisions available for a manual rollback, in addition to the releases that Windlass keeps. */
const revisionHistoryLimit = 10

/** How long a new pod must stay ready before it replaces an older one: a pod that crashes at once replaces nothing. */
const minReadySeconds = 5

/** A component with replicas. If it has an autoscaler, their number is left to that. */
interface Replicated extends ObjectContext {
  readonly component: {
    readonly replicas: number
    readonly signs?: boolean | undefined
    readonly autoscaling?: { readonly maxReplicas: number } | undefined
  }
}

/** Interchangeable replicas. */
export function deployment(context: Replicated, template: IPodTemplateSpec): Manifest<IDeployment> {
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(context, leastReplicas(context)),
    spec: {
      ...fixedReplicas(context),
      revisionHistoryLimit,
      selector: { matchLabels: { ...context.selector } },
      minReadySeconds,
      strategy: context.component.signs
        ? { type: 'Recreate' }
        : { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } },
      template,
    },
  }
}

/** Replicas with their own names and volumes. All of them start at once, without waiting for the first. */
export function statefulSet(
  context: Replicated,
  template: IPodTemplateSpec,
  storage: ComponentStorage,
): Manifest<IStatefulSet> {
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(context, { ...storage.annotations, ...leastReplicas(context) }),
    spec: {
      ...fixedReplicas(context),
      revisionHistoryLimit,
      serviceName: headlessServiceOf(context.stack, context.name),
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: { ...context.selector } },
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
      template,
      ...storage.statefulSet,
    },
  }
}

/** Time limit for a Job, and the number of its retries. */
interface Attempts {
  readonly retries: number
  readonly deadlineSeconds?: number
}

/**
 * A program that runs once. Jobs are immutable, so each change creates another Job, named after its content. A Job is
 * kept as long as it is part of the release: if it were deleted on completion, it would be found missing and run again.
 */
export function job(context: Named, template: IPodTemplateSpec, attempts: Attempts): Manifest<IJob> {
  const { name, ...metadata } = metadataOf(context)
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: `${name}-${digestOf(template).slice(0, 8)}`, ...metadata },
    spec: { ...jobSpec(attempts), template },
  }
}

function jobSpec({ retries, deadlineSeconds }: Attempts) {
  return omitEmpty({ backoffLimit: retries, activeDeadlineSeconds: deadlineSeconds })
}

/** A program that runs on a schedule, never twice at once. */
export function cronJob(options: {
  readonly context: Named
  readonly schedule: string
  readonly template: IPodTemplateSpec
  readonly attempts?: Attempts
}): Manifest<ICronJob> {
  const { context, schedule, template, attempts = { retries: 3 } } = options
  return {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: metadataOf(context),
    spec: {
      schedule,
      timeZone: 'Etc/UTC',
      concurrencyPolicy: 'Forbid',
      startingDeadlineSeconds: 600,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 3,
      jobTemplate: { spec: { ...jobSpec(attempts), template } },
    },
  }
}

function fixedReplicas({ component: { replicas, autoscaling } }: Replicated) {
  return autoscaling === undefined ? { replicas } : {}
}

/** The number of replicas to start with: the autoscaler is only created once there is a workload to scale. */
function leastReplicas({ component }: Replicated): Readonly<Record<string, string>> {
  return component.autoscaling === undefined ? {} : { [`${ownPrefix}/least-replicas`]: String(component.replicas) }
}

/** The workload of a component whose replicas may be replaced together. It is ready once they are and `gates` pass. */
export function replacedTogether(
  { component: { replicas, autoscaling } }: Replicated,
  object: KubernetesObject,
  gates: readonly GateSpec[] = [],
): Required<ComponentObjects>['workload'] {
  return {
    resource: resourceId(object),
    replicas,
    maxReplicas: autoscaling?.maxReplicas,
    // A StatefulSet that updates all of its pods recreates a lost one in the new revision, which may not work.
    rolling: { kind: object.kind === 'StatefulSet' ? 'in-turn' : 'together' },
    gates: [{ kind: 'replicas-ready' }, ...gates],
  }
}

/**
 * How many replicas a drain of nodes may evict at once.
 *
 * `one` evicts replicas one by one, so that a single one never blocks the drain of its node. `all-but-one` keeps all
 * but one of the minimum number of replicas, however many more there may be at the time.
 */
export function disruptionBudget(context: Replicated, budget: 'one' | 'all-but-one'): Manifest<IPodDisruptionBudget> {
  const { selector, component } = context
  const keepsAllButOne = budget === 'all-but-one' && component.replicas > 1
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadataOf(context),
    spec: {
      ...(keepsAllButOne ? { minAvailable: component.replicas - 1 } : { maxUnavailable: 1 }),
      selector: { matchLabels: { ...selector } },
      // A pod that does not serve anyway must not block the drain of a node.
      unhealthyPodEvictionPolicy: 'AlwaysAllow',
    },
  }
}
