import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { ComposeContainer, Mount } from '@windlass/interfaces/container-settings'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import { knownStack } from '@windlass/stack/stored-stack'
import { processSetSchema } from '@windlass/target/process-set'
import type { CommandContext } from '../command.ts'
import { readComposeProjects, withUnreadProjects } from '../load/compose-projects.ts'
import { readRunning } from '../load/running-release.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/* Compose may have run a service on its new mounts while no supervisor was looking. Only the compose files show that. */

/**
 * Finds the replicas of a release that write to a volume or path which the compose files have replaced by another, and describes that
 * mount. Files that cannot be read give none.
 */
export async function movedData(release: Release, context: CommandContext): Promise<ReadonlyMap<string, string>> {
  if (!release.description) return new Map()
  const unread = withUnreadProjects(knownStack(release.description), undefined)
  const read = await readComposeProjects(unread, context).catch(mayFail({ signal: context.interruption.drain }))
  const described = read ? containersOf(read.stack) : []
  const replicas = release.rendered.resources.flatMap(
    ({ body }) => processSetSchema.safeParse(body).data?.replicas ?? [],
  )
  return new Map(
    replicas.flatMap(({ name, compose }) => {
      const next = described.find(({ service }) => service === compose?.service)?.mounts ?? []
      const moved = compose?.mounts.find((mount) => isReplacedIn(next, mount))
      return moved ? [[name, `${sourceOf(moved)} at ${moved.target}`] as const] : []
    }),
  )
}

/** Throws `LOCAL_TAKEOVER_REFUSED` if one of the `starting` replicas was stopped through Docker, and its data has moved. */
export async function refuseMovedData(
  target: OpenedTarget,
  context: CommandContext,
  starting: () => Promise<readonly string[]>,
): Promise<void> {
  if (target.place !== undefined) return
  const signal = context.interruption.drain
  const { resources } = await target.observe({ isQuick: true, signal })
  const stopped = resources.flatMap(({ stopped = [] }) => stopped).filter(({ isStoppedOutside }) => isStoppedOutside)
  const release = stopped.length > 0 ? (await readRunning(target, signal)).release : undefined
  if (release === undefined) return
  const moved = await movedData(release, context)
  if (!stopped.some(({ name }) => moved.has(name))) return
  const chosen = await starting()
  const reasons = stopped
    .filter(({ name }) => moved.has(name) && chosen.includes(name))
    .map(({ name }) => `${name} would start with ${moved.get(name)}, which the compose files no longer mount`)
  if (reasons.length === 0) return
  throw new CodedError('LOCAL_TAKEOVER_REFUSED', `Nothing was changed: ${reasons.join('; ')}.`, {
    hint: 'Run `windlass up --detach`, which takes over what the compose files describe. To go back, undo your edits of them first.',
  })
}

function containersOf({ components }: Stack): readonly ComposeContainer[] {
  return Object.values(components).flatMap((one) => (one.kind === 'compose' ? (one.containers ?? []) : []))
}

function isReplacedIn(next: readonly Mount[], mount: Mount): boolean {
  if (mount.kind === 'text' || mount.options.includes('ro')) return false
  return next.some(({ target }) => target === mount.target) && !next.some((one) => sourceOf(one) === sourceOf(mount))
}

function sourceOf(mount: Mount): string | undefined {
  if (mount.kind === 'volume') return mount.name === undefined ? 'its anonymous volume' : `the volume ${mount.name}`
  return mount.kind === 'path' ? mount.source : undefined
}
