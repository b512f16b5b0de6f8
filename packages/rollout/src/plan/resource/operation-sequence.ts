import type { GateScope } from '@windlass/facts/gate-scope'
import { canonicalJson } from '@windlass/target/canonical-json'
import { hasCondition } from '@windlass/target/condition'
import type { ObservedReplica } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { fieldDifference } from '../field-difference.ts'
import type { Effect, FieldChange, Operation, OperationOf, Safety } from '../plan.ts'
import {
  changesProgram,
  changesSinceApplied,
  isRenamed,
  operationOn,
  type PlanContext,
  type ResourceStep,
  subjectOf,
} from '../plan-context.ts'
import { adoptionChanges } from './adoption.ts'
import { isFinishedJob } from './finished-jobs.ts'
import { gateOperations } from './gate-operations.ts'
import type { ResourceChange } from './resource-change.ts'

/** Operations of one resource. Once those in `exits` have finished, the resource is in its wanted state. */
export interface ResourcePlan {
  readonly operations: readonly Operation[]
  readonly exits: readonly string[]
}

export interface ChangeStep extends ResourceStep {
  readonly change: ResourceChange
}

/** Why a resource is applied, and what that does. The default effect is `update`. */
export interface ApplyCause {
  readonly reason: string
  readonly effect?: Effect
}

interface Replacement {
  readonly ordinals: readonly number[]
  /** The number of other replicas that must be ready meanwhile. */
  readonly quorum: number
  readonly reason?: string
}

/** Collects the operations of one resource, each step after the one before it. */
export function operationSequence(options: ChangeStep) {
  const { context, resource, workload, change } = options
  const subject = subjectOf(context, resource)
  const operations: Operation[] = []
  let { after } = options
  let known: FieldChange[] | undefined

  function add(...step: readonly Operation[]): void {
    operations.push(...step)
    if (step.length > 0) after = step.map((operation) => operation.id)
  }

  function remove(reason: string, replicas?: OperationOf<'remove'>['replicas']): void {
    const fields = { ...operationOn(resource, after), reason: `${subject} ${reason}`, volumes: 'keep' } as const
    add({ id: `remove:${resource.id}`, kind: 'remove', ...fields, replicas })
  }

  /** The fields that change: as the target reports them, else compared with the body that was applied last. */
  function difference(): FieldChange[] {
    const reported = context.differences.get(resource.id)
    if (resource.isGuest && reported?.holder.kind === 'others') known ??= adoptionChanges(reported)
    known ??= reported ? fieldDifference(reported) : changesSinceApplied(context, resource)
    return known
  }

  /** An old program may be unable to read data that a new one wrote, so a change of program needs a snapshot. */
  function programSafety(): Safety {
    const isChain = workload?.rolling.kind === 'one-at-a-time'
    return isChain && changesProgram(difference()) ? 'needs-snapshot' : 'reversible'
  }

  return {
    /** Applies the resource, after what has to happen first: its volumes grow, or it is removed around its replicas. */
    apply({ reason, effect = 'update' }: ApplyCause, replicas: 'all' | 'hold'): void {
      if (change.growsVolumes)
        add({
          id: `grow-volumes:${resource.id}`,
          kind: 'grow-volumes',
          ...operationOn(resource, after),
          reason: `the volumes of ${subject} grow, and stay larger after a rollback`,
          safety: 'irreversible',
        })
      const { way, holder } = context.differences.get(resource.id) ?? {}
      if (way?.kind === 'around-replicas' && change.way === way.kind) {
        const fields = way.fields.join(', ')
        remove(`is removed with its replicas and volumes kept, because ${fields} cannot be changed in place`, 'keep')
      }
      const adopts = holder?.kind === 'others' || context.adopted.has(resource.id)
      const hasRun = isFinishedJob(options)
      const isKept = context.runsOneTimeSteps && context.sparedJobs.has(resource.id)
      const hasOutputs = options.workload?.gates.some(({ kind }) => kind === 'job-outputs')
      const kept = `${hasOutputs ? 'keeps its outputs' : 'has finished before'}, and does not run again`
      const skipped = isKept ? kept : 'is put back without running again'
      add({
        id: `apply:${resource.id}`,
        kind: 'apply',
        ...operationOn(resource, after),
        reason: `${subject} ${hasRun && !isRenamed(context, resource) ? skipped : reason}`,
        difference: difference(),
        safety: programSafety(),
        replicas,
        effect: hasRun ? 'update' : effect,
        takes: change.takes.length > 0 ? [...change.takes] : undefined,
        joins: adopts || undefined,
        hasRun: hasRun || undefined,
      })
    },

    /** Removes the resource, which the same plan recreates. */
    remove: (reason: string): void => remove(reason, context.recreate ? 'give-up-lost' : undefined),

    replace({ ordinals, quorum, reason }: Replacement): void {
      add(
        ...ordinals.map(
          (ordinal): Operation => ({
            id: `replace:${resource.id}:${ordinal}`,
            kind: 'replace-replica',
            ...operationOn(resource, after),
            reason: reason ?? replaceReason(context, resource, ordinal),
            difference: [...(replicaAt(context, resource, ordinal)?.editedFiles ?? [])],
            safety: programSafety(),
            ordinal,
            quorum,
          }),
        ),
      )
    },

    gate: (scope: GateScope): void => add(...gateOperations({ ...options, after }, scope)),
    changes: (): boolean => operations.length > 0,
    end: (): ResourcePlan => ({ operations, exits: after }),
  }
}

function replicaAt({ observed }: PlanContext, { id }: Resource, ordinal: number): ObservedReplica | undefined {
  return observed.get(id)?.replicas.find((candidate) => candidate.ordinal === ordinal)
}

function replaceReason(context: PlanContext, resource: Resource, ordinal: number): string {
  const replica = replicaAt(context, resource, ordinal)
  if (!replica) return `replica ${ordinal} does not exist`
  if (replica.editedFiles)
    return `${replica.name} restarts with your edit of ${replica.editedFiles.map(({ path }) => path).join(' and ')}`
  const { state, reason } = replica.readiness
  if (hasCondition(replica, 'resuming')) return `${replica.name} was stopped through Docker, and starts again`
  const running = context.versions.get(resource.id)?.find(({ digest }) => digest === replica.digest)
  const settings = running && composeSettingsOf(running, ordinal)
  if (state === 'ready' && settings !== undefined && settings === composeSettingsOf(resource, ordinal))
    return `${replica.name} is unchanged and keeps running`
  const findings = [
    ...(state === 'ready' ? [] : [`is ${state} (${reason})`]),
    ...(replica.digest === resource.digest ? [] : ['runs another revision']),
  ]
  return `${replica.name} ${findings.join(' and ')}`
}

/** The compose services of a chain share one revision, but each restarts only if these settings of its own change. */
function composeSettingsOf({ body }: Resource, ordinal: number): string | undefined {
  const set = processSetSchema.safeParse(body).data
  const replica = set?.replicas.find((candidate) => candidate.ordinal === ordinal)
  return replica?.compose && canonicalJson({ replica, ports: set?.container?.ports, calls: set?.container?.calls })
}
