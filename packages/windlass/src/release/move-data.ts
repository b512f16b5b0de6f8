import { exchangeVolumes, fillVolumes, lastRestore, planRestore } from '@windlass/cluster/backups/restore'
import { runPod, takeBackup } from '@windlass/cluster/backups/run-pod'
import { parseResourceId } from '@windlass/cluster/live-object'
import { CodedError } from '@windlass/errors/coded-error'
import { isActiveOnly } from '@windlass/render/kubernetes/failover'
import type { Stack } from '@windlass/stack/stack'
import type { Cluster, Roles } from './clusters.ts'
import { untilReplicated } from './replication.ts'
import type { ActiveForm, Steps } from './standby.ts'

/**
 * Stops everything that runs only in the active cluster, and keeps the volumes. With `last`, each component with copies
 * is backed up after its clients have stopped, and only then stopped itself. Throws `WINDLASS_NOT_STOPPED`.
 */
export async function fence(
  { name, stack, target }: Cluster,
  options: Steps & { readonly last: ActiveForm | undefined; readonly isLost: boolean },
): Promise<void> {
  const { last, isLost, signal, say } = options
  const { resources } = await target.observe({ isQuick: true, signal })
  const running = resources.filter(({ id, component }) => isActiveOnly(stack, component, parseResourceId(id).kind))
  const stop = async (id: string) => {
    const limit = AbortSignal.any([signal, AbortSignal.timeout(target.deadlines.removeMs ?? 0)])
    const replicas = isLost ? 'give-up-lost' : undefined
    await target.remove({ id, volumes: 'keep', replicas, signal: limit }).catch((cause: unknown) => {
      signal.throwIfAborted()
      const hint = `Run the command again. If the machines of ${name} are certainly off, add --lost ${name}.`
      throw new CodedError('WINDLASS_NOT_STOPPED', `${id} may still run in ${name}.`, { hint, cause })
    })
  }
  const saved = (last?.copied ?? []).filter(({ set }) => running.some(({ id }) => id === set.id))
  const isSaved = (component: string) => saved.some((backedUp) => backedUp.component === component)
  if (running.length > 0) say(`${name}: stopping what runs only in the active cluster`)
  // A Service stays until its component stops: a later one may call it to the end.
  const first = running.filter(({ id, component }) => !isSaved(component) || id.includes('/CronJob/'))
  await Promise.all(first.map(({ id }) => stop(id)))
  if (last === undefined) return
  for (const backedUp of clientsFirst(last.stack, saved)) {
    const { component } = backedUp
    say(`${name}: taking the last backup of ${component}`)
    await takeBackup(last.place, backedUp, { signal })
    await Promise.all(running.filter((seen) => seen.component === component).map(({ id }) => stop(id)))
  }
}

/** Orders components so that each comes before those that it calls. Of two that call each other, `needs` decides. */
export function clientsFirst<C extends { readonly component: string }>(stack: Stack, all: readonly C[]): readonly C[] {
  const calls = ({ component }: C, withTalks: boolean) => {
    const caller = stack.components[component]
    return [...(caller?.needs ?? []), ...(withTalks && caller && 'talksTo' in caller ? caller.talksTo : [])]
  }
  const uncalled = (withTalks: boolean) =>
    all.find(({ component }) => all.every((other) => !calls(other, withTalks).includes(component)))
  const first = uncalled(true) ?? uncalled(false)
  return first ? [first, ...clientsFirst(stack, all.toSpliced(all.indexOf(first), 1))] : all
}

/** The cluster that the mark beside the copies names as the active one; undefined before the first failover. */
export async function markedCluster({ place, copied }: ActiveForm, signal: AbortSignal): Promise<string | undefined> {
  const [{ setName, copies: template } = {}] = copied
  if (template === undefined) return undefined
  const name = `${setName}-active-${Date.now().toString(36)}`
  return (await runPod(place, { name, template, args: ['active'], signal })).trim() || undefined
}

/**
 * Marks the copies, so that no other cluster starts or backs up their components any more. With `restore`, then fills
 * the volumes of this cluster from them, and waits for its replication. A call with the same `startedAtMs` continues an
 * interrupted one.
 */
export async function takeOver(
  next: ActiveForm,
  options: Steps & {
    readonly restore: (NonNullable<Roles['moving']> & { readonly atMs: number | undefined }) | undefined
  },
): Promise<Roles['restored']> {
  const { name: cluster, target, place, copied } = next
  const { restore, signal } = options
  const say = (step: string) => options.say(`${cluster}: ${step}`)
  // All clients have stopped by now. The active cluster still sends what they wrote, unless it is lost.
  const replicated = restore ? await untilReplicated(next, restore.isLost ? 0 : Date.now(), options) : []
  const taken = copied.map(async (backedUp) => {
    const name = `${backedUp.setName}-mark-${Date.now().toString(36)}`
    say(`marking the copies of ${backedUp.component}`)
    if (backedUp.copies) await runPod(place, { name, template: backedUp.copies, args: ['mark', cluster], signal })
    if (restore === undefined) return []
    const step = { place, target, backedUp, purpose: 'restore', signal, say, from: 'copy', atMs: restore.atMs } as const
    const id = restore.startedAtMs.toString(36)
    const last = await lastRestore(step)
    const planned = last?.id === id ? last : { ...(await planRestore(step)), id }
    if (planned.state !== 'restored') await exchangeVolumes(step, await fillVolumes(step, planned))
    return { component: backedUp.component, atMs: Math.min(...planned.volumes.map(({ atMs }) => atMs)) }
  })
  // None may go on after the lock is released.
  await Promise.allSettled(taken)
  return [...replicated, ...(await Promise.all(taken)).flat()].map((data) => ({
    ...data,
    // The time of a copy is in whole seconds.
    lostMs: Math.max(0, (restore?.startedAtMs ?? 0) - data.atMs - 1_000),
  }))
}
