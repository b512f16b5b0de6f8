import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { Hold } from '@windlass/rollout/change-context'
import { openFailover } from '@windlass/rollout/role-rule'
import { type Roles, readRoles, writeRoles } from '@windlass/rollout/roles'
import { withLock } from '@windlass/rollout/with-lock'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, usageError } from '../command.ts'
import type { RunningFlags } from '../load/running-release.ts'
import { clustersOf } from '../load/stack-file.ts'
import { loadWanted } from '../load/wanted-stack.ts'
import { delayReporter, procedureOf } from '../operate/procedure.ts'
import { openTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** A cluster that needs longer to answer does not count. */
const answerMs = 15_000

export interface Cluster {
  readonly name: string
  /** The stack as the file describes it. */
  readonly stack: Stack
  readonly target: OpenedTarget
  readonly roles: Roles | undefined
}

/** A cluster that has not been asked yet. */
export interface DescribedCluster extends Pick<Cluster, 'name' | 'stack'> {
  readonly open: () => Promise<OpenedTarget>
}

/** The clusters of an environment. */
export interface Clusters {
  readonly answering: readonly Cluster[]
  /** Maps the name of each of the others to the reason why it does not answer. */
  readonly silent: ReadonlyMap<string, string>
  /** The newest record; undefined if the environment has no standbys, or was never deployed. */
  readonly roles: Roles | undefined
}

/** Connects to all clusters of an environment. */
export async function openClusters(
  { file, environment }: { readonly file: string | undefined; readonly environment: string },
  context: CommandContext,
): Promise<Clusters & AsyncDisposable> {
  const opened = new AsyncDisposableStack()
  const all: DescribedCluster[] = []
  for (const name of await clustersOf({ file, env: environment }, context)) {
    const { stack } = await loadWanted({ file, env: `${environment}/${name}` }, context)
    all.push({ name, stack, open: async () => opened.use(await openTarget(stack, context)) })
  }
  const clusters = await askClusters(all, context.interruption.drain)
  return { ...clusters, [Symbol.asyncDispose]: () => opened.disposeAsync() }
}

/** Asks all clusters at once for their records. */
export async function askClusters(all: readonly DescribedCluster[], signal: AbortSignal): Promise<Clusters> {
  const silent = new Map<string, string>()
  const limit = AbortSignal.timeout(answerMs)
  const asked = all.map(async ({ name, stack, open }): Promise<readonly Cluster[]> => {
    try {
      const target = await open()
      return [{ name, stack, target, roles: await readRoles(target, AbortSignal.any([signal, limit])) }]
    } catch (error) {
      silent.set(name, limit.aborted ? `no response within ${answerMs / 1000} s.` : describeError(error).message)
      return []
    }
  })
  const answering = (await Promise.all(asked)).flat()
  const [roles] = answering.flatMap((cluster) => cluster.roles ?? []).toSorted((a, b) => b.atMs - a.atMs)
  return { answering, silent, roles }
}

/** The clusters of an environment with standbys. Throws if none that answers has a release. */
export async function openStandbys({ file, env = '' }: RunningFlags, context: CommandContext) {
  const clusters = await openClusters({ file, environment: env }, context)
  const { roles, silent } = clusters
  if (roles !== undefined) return { ...clusters, roles }
  await clusters[Symbol.asyncDispose]()
  for (const [name, reason] of silent) throw silentCluster(name, reason, 'No cluster that answers has a release.')
  throw usageError(
    `No standby is deployed for ${env === '' ? 'this machine' : env}.`,
    'Pass --env with an environment that has `clusters` and `failover`, and deploy it first.',
  )
}

/** `stack` as it is while `active` is the active cluster. */
export function withActive(stack: Stack, active: string): Stack {
  // The fields have their stored order, so that a deploy after a failover finds the same description.
  return { ...stack, failover: stack.failover && { ...stack.failover, active } }
}

/**
 * The stack of a file with the role that its cluster has now. Unless it is a dry run, that cluster records the roles, so
 * that it knows them when the others do not answer. Throws `WINDLASS_FAILOVER_OPEN` and `WINDLASS_CLUSTER_SILENT`.
 */
export async function withRole(
  { stack, target, hold }: Pick<Cluster, 'stack' | 'target'> & { readonly hold?: Hold | undefined },
  { file, dryRun }: { readonly file: string | undefined; readonly dryRun?: boolean },
  context: CommandContext,
): Promise<Stack> {
  if (stack.failover === undefined) return stack
  await using clusters = await openClusters({ file, environment: stack.environment }, context)
  for (const [name, reason] of clusters.silent)
    if (clusters.roles === undefined || name === stack.cluster)
      throw silentCluster(name, reason, 'Its record says which cluster is active. Try again once it answers.')
  const roles = clusters.roles ?? { version: 1, atMs: 0, active: stack.failover.active }
  if (roles.moving) throw openFailover(roles.active, roles.moving.to)
  if (!clusters.silent.has(roles.active) && !clusters.answering.some(({ name }) => name === roles.active))
    throw new CodedError('WINDLASS_OTHER_ACTIVE', `The active cluster ${roles.active} is not in the stack file.`, {
      hint: 'List it again under `clusters`. Rename or remove a cluster only while it is a standby.',
    })
  const task = async (signal: AbortSignal) => {
    if (((await readRoles(target, signal))?.atMs ?? -1) < roles.atMs) await writeRoles(target, roles, signal)
  }
  if (hold) await task(hold.lost)
  else if (!dryRun) await withLock({ ...procedureOf('deploy', target, context, delayReporter(context)), task })
  return withActive(stack, roles.active)
}

export function silentCluster(name: string, reason: string, hint: string): CodedError {
  return new CodedError('WINDLASS_CLUSTER_SILENT', `The cluster ${name} does not answer: ${reason}`, { hint })
}
