import { type CheckResult, fails, type Outcome, passes, warns } from '@windlass/cluster/check-result'
import type { ClusterQuestions } from '@windlass/cluster/open-cluster'
import type { PreflightOptions } from '@windlass/cluster/preflight'
import { describeError } from '@windlass/errors/describe-error'
import { durationText } from '@windlass/interfaces/duration-text'
import { renderStack } from '@windlass/render/render-stack'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import type { ActiveRelease } from '@windlass/rollout/plan-failover'
import { clientsFirst } from '@windlass/stack/clients-first'
import { moves } from '@windlass/stack/failover'
import { imagesOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'
import type { Volumes } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { type CommandContext, usageError } from '../command.ts'
import { secretPlaces } from '../target/open-kubernetes.ts'
import { type Cluster, withActive } from './clusters.ts'

/** A cluster with its release as it is, or would be, while it is the active one. */
export interface ActiveForm extends Omit<Cluster, 'roles'>, ActiveRelease {
  readonly place: ClusterQuestions
  readonly volumes: Volumes
}

/**
 * The active cluster, for its last backups. They run with the objects that it has, which another version of Windlass may
 * have rendered.
 */
export async function formOfActive(cluster: Cluster, signal: AbortSignal): Promise<ActiveForm> {
  const form = await activeForm(cluster, signal)
  const { rendered = form.rendered } =
    expectedRelease(await readRecentReleases({ records: cluster.target.records, signal })) ?? {}
  const running = form.volumes.backedUp(rendered).map(({ component }) => component)
  // A failover to this cluster may have been cut short before its release was deployed.
  return form.copied.every(({ component }) => running.includes(component)) ? { ...form, rendered } : form
}

export interface Steps {
  readonly signal: AbortSignal
  /** Receives each step in words. */
  readonly say: (step: string) => void
}

/** Begins with the release of the cluster and the secrets that it has, so that a failover needs nothing but access. */
export async function activeForm({ name, target }: Cluster, signal: AbortSignal): Promise<ActiveForm> {
  const { place, records, volumes } = target
  const running = expectedRelease(await readRecentReleases({ records, signal }))
  const stack = running?.description ? withActive(running.description, name) : undefined
  if (place === undefined || volumes === undefined || stack?.failover === undefined)
    throw usageError(
      `${name} has no release with \`failover\`.`,
      'Deploy the stack file there first. If it was stopped for good, pass it to --lost.',
    )
  const rendered = await target.prepare(await renderStack(stack, running), { missing: 'keep', signal })
  const moving = volumes
    .backedUp(rendered)
    .filter(({ component, places }) => places.includes('copy') && moves(stack, component))
  return { name, stack, target, place, volumes, rendered, copied: clientsFirst(stack, moving) }
}

/** Whether the cluster has the images, secrets, volumes and room that it needs; other checks only if they fail. */
export async function checkPlace(
  { stack, place, rendered }: ActiveForm,
  mirrors: PreflightOptions['mirrors'],
  context: CommandContext,
): Promise<readonly CheckResult[]> {
  const { preflight: thresholds, tier } = stack
  const [secrets, signal] = [secretPlaces(context), context.interruption.drain]
  const checks = await place.preflight({ rendered, thresholds, tier, keptData: [], secrets, mirrors, signal })
  return checks.filter(({ id, state }) => state === 'fail' || ['images', 'secrets', 'storage', 'room'].includes(id))
}

/** Checks how far each component is behind: the cluster reads the copies itself, as it will in a failover. */
export function checkCopies(
  { name, stack, volumes, rendered, copied }: ActiveForm,
  { say, signal }: Steps,
): Promise<readonly CheckResult[]> {
  const judge = async (backedUp: BackedUpComponent): Promise<Outcome> => {
    const report = (wait: string) => say(`${name}: ${wait}`)
    const request = { rendered, component: backedUp.component, from: 'copy', isApplied: true, report, signal } as const
    const copies = (await volumes.listBackups(request)).filter(({ problem }) => problem === undefined)
    const newest = backedUp.replicas.map((replica) => copies.find(({ claim }) => claim === replica.claim))
    const remedy = `See why with \`windlass backup ${backedUp.component}\` in the active cluster.`
    if (newest.includes(undefined)) return fails('There is no copy of its data.', remedy)
    const ageMs = Math.max(0, ...newest.map((copy) => volumes.nowMs() - (copy?.atMs ?? 0)))
    const component = stack.components[backedUp.component]
    const allowedMs = ((component && 'backup' in component && component.backup?.recoveryPointHours) || 0) * 3_600_000
    const behind = `${durationText(ageMs)} behind, of ${durationText(allowedMs)} allowed`
    return ageMs > allowedMs ? warns(behind, remedy) : passes(behind)
  }
  const judged = copied.map(async (backedUp) => {
    const outcome = await judge(backedUp).catch((error: unknown) => fails(describeError(error).message))
    signal.throwIfAborted()
    return { id: 'copies', title: backedUp.component, component: backedUp.component, ...outcome }
  })
  return Promise.all(judged)
}

/** Whether a standby would start the programs that run in the active cluster. */
export function checkVersions({ stack }: ActiveForm, active: Stack): CheckResult {
  // Each region may have its own registry.
  const versions = ({ components }: Stack, name: string) =>
    imagesOf(components[name] ?? {})
      .map(({ image }) => image.replace(/.*\//, ''))
      .join()
  const other = Object.keys(active.components).filter(
    (name) => moves(active, name) && versions(active, name) !== versions(stack, name),
  )
  const outcome =
    other.length === 0
      ? passes('The same images as in the active cluster.')
      : warns(`Other images than in the active cluster: ${other.join(', ')}.`, 'Deploy the same version here.')
  return { id: 'versions', title: 'Release', ...outcome }
}
