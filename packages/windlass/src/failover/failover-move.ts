import { parseResourceId } from '@windlass/cluster/live-object'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { isActiveOnly } from '@windlass/render/kubernetes/failover'
import type { ConsentFlags } from '@windlass/rollout/consent'
import { expectedRelease, readIntactReleases } from '@windlass/rollout/history'
import { type ClusterChangeContext, type Move, moveData } from '@windlass/rollout/move-data'
import { isBelievedActive, type Roles, rolesOfFailover } from '@windlass/rollout/roles'
import { type CommandContext, usageError } from '../command.ts'
import { outdatedWorkloads } from '../conversions/outdated-workloads.ts'
import { procedureOf } from '../operate/procedure.ts'
import type { StepReporter } from '../reporters/rollout/step-reporter.ts'
import type { Cluster, Clusters } from './clusters.ts'
import { untilReplicated } from './replication.ts'
import { type ActiveForm, formOfActive, type Steps } from './standby.ts'

export interface FailoverChoice extends ConsentFlags {
  readonly to: string
  /** Clusters that a person knows to be off. */
  readonly lost?: readonly string[]
  /** The latest time of a backup, in milliseconds since the epoch. */
  readonly at?: number | undefined
  readonly dryRun?: boolean
}

/** A failover that is decided, and has changed nothing yet. */
export interface Failover {
  readonly clusters: Clusters
  readonly next: ActiveForm
  /** The active cluster, if it takes a last backup. */
  readonly last: ActiveForm | undefined
  readonly roles: Roles
  /** Whether data moves to another cluster. */
  readonly isMoved: boolean
  /** Whether data moves, and no earlier command has begun that. */
  readonly isNew: boolean
  readonly lost: readonly string[]
  readonly atMs: number | undefined
  readonly acceptDoubleSigning: boolean | undefined
  readonly abandonMigration: boolean | undefined
  readonly acceptMissedProposal: boolean | undefined
}

/** Finds out which cluster has the newest data. A dry run starts no pod, and so goes by the records alone. */
export async function decideFailover(
  options: {
    readonly clusters: Clusters & { readonly roles: Roles }
    readonly next: ActiveForm
    readonly choice: FailoverChoice
  },
  { say, signal }: Steps,
): Promise<Failover> {
  const { clusters, next, choice } = options
  const { lost = [], at: atMs, dryRun, acceptDoubleSigning, abandonMigration, acceptMissedProposal } = choice
  const { name: to, volumes, rendered, copied } = next
  const component = copied[0]?.component
  const isAsked = component !== undefined && !dryRun && isBelievedActive(clusters.roles, to)
  const marked = isAsked ? await volumes.markedActive({ rendered, component, report: say, signal }) : undefined
  const roles = rolesOfFailover(clusters.roles, { to, lost, marked, nowMs: Date.now() })
  const { active, moving } = roles
  const isMoved = moving !== undefined && active !== to
  const isNew = isMoved && clusters.roles.moving?.to !== to
  if (isNew && lost.length === 0) await refuseOutdatedWorkloads(clusters, signal)
  const former = isMoved && !moving.isLost ? clusters.answering.find(({ name }) => name === active) : undefined
  const last = former && (await formOfActive(former, signal))
  return {
    clusters,
    next,
    last,
    roles,
    isMoved,
    isNew,
    lost,
    atMs,
    acceptDoubleSigning,
    abandonMigration,
    acceptMissedProposal,
  }
}

/** Outdated pods may lose data at a cold start, or start in a standby. After the loss of a cluster, there is no time to renew them. */
async function refuseOutdatedWorkloads({ answering }: Clusters, signal: AbortSignal): Promise<void> {
  for (const { name, target } of answering) {
    const release = expectedRelease(await readIntactReleases({ records: target.records, signal }))
    const outdated = release ? outdatedWorkloads(release).join(', ') : ''
    if (outdated)
      throw new CodedError('ROLLOUT_OUTDATED_WORKLOAD', `In ${name}, ${outdated} runs an outdated Windlass.`, {
        hint: `Nothing was changed. First run \`windlass deploy --update-images\` for ${name}. A failover with --lost does not need that.`,
      })
  }
}

export function runsOnlyIfActive({ stack }: Cluster): ClusterChangeContext['isActiveOnly'] {
  return ({ id, component }) => isActiveOnly(stack, component, parseResourceId(id).kind)
}

/** Stops all other clusters, and moves the data to the next one. Returns the record that names it as the active one. */
export async function move(wanted: Move): Promise<Roles> {
  return moveData(wanted).catch((error: unknown) => {
    throw isCodedError(error, 'ROLLOUT_FAILOVER_STOPPED') ? withCodeOfCause(error) : error
  })
}

export function moveOf(failover: Failover, context: CommandContext, reporter: StepReporter): Move {
  const { clusters, next, last, isNew } = failover
  const changeContexts = clusters.answering.map(
    (cluster): ClusterChangeContext => ({
      name: cluster.name,
      roles: cluster.roles,
      context: procedureOf('failover', cluster.target, context, { emit: reporter.emitter(cluster.name) }),
      isActiveOnly: runsOnlyIfActive(cluster),
      report: (wait) => reporter.step(`${cluster.name}: ${wait}`),
    }),
  )
  const withChangeContext = (form: ActiveForm) => ({
    ...form,
    changeContext: changeContexts.find(({ name }) => name === form.name) as ClusterChangeContext,
  })
  return {
    ...failover,
    changeContexts,
    isContinued: !isNew,
    next: { ...withChangeContext(next), description: next.stack },
    last: last && withChangeContext(last),
    untilReplicated: (wantedMs, signal) => untilReplicated(next, wantedMs, { say: reporter.step, signal }),
  }
}

/** Pipelines tell the causes of a failover that has stopped by their codes. */
function withCodeOfCause(error: CodedError): CodedError {
  const { message, hint, details } = error
  const { step, kind, resource, cluster, code } = details
  if (step === 'begin') return usageError(message, hint)
  if (kind === 'remove')
    return new CodedError('WINDLASS_NOT_STOPPED', `${resource} may still run in ${cluster}.`, { hint, cause: error })
  return typeof code === 'string' ? new CodedError(code, message, { hint }) : error
}
