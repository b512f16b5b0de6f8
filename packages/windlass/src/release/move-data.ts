import { exchangeVolumes, fillVolumes, lastRestore, planRestore } from '@windlass/cluster/backups/restore'
import { runPod, takeBackup } from '@windlass/cluster/backups/run-pod'
import { CodedError } from '@windlass/errors/coded-error'
import { isActiveOnly } from '@windlass/render/kubernetes/failover'
import { phases } from '@windlass/target/resource'
import type { Cluster, Roles } from './clusters.ts'
import type { ActiveForm } from './standby.ts'

export interface Steps {
  readonly signal: AbortSignal
  /** Called with each step in words. */
  readonly say: (step: string) => void
}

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
  const running = resources.filter(({ id, component }) => isActiveOnly(stack, component, id.split('/').at(-2) ?? ''))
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
  const isSaved = (component: string) => saved.some((of) => of.component === component)
  if (running.length > 0) say(`${name}: stopping what runs only in the active cluster`)
  // A Service stays until its component stops: a later one may call it to the end.
  const first = running.filter(({ id, component }) => !isSaved(component) || id.includes('/CronJob/'))
  await Promise.all(first.map(({ id }) => stop(id)))
  const rank = ({ set }: (typeof saved)[number]) => phases.indexOf(set.phase)
  for (const of of saved.toSorted((a, b) => rank(b) - rank(a))) {
    const { component } = of
    say(`${name}: taking the last backup of ${component}`)
    if (last) await takeBackup(last.place, of, { signal })
    await Promise.all(running.filter((seen) => seen.component === component).map(({ id }) => stop(id)))
  }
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
 * the volumes of this cluster from them; a call with the same `startedAtMs` continues an interrupted one.
 */
export async function takeOver(
  { name: cluster, target, place, copied }: ActiveForm,
  options: Steps & {
    readonly restore: { readonly startedAtMs: number; readonly atMs: number | undefined } | undefined
  },
): Promise<Roles['restored']> {
  const { restore, signal } = options
  const say = (step: string) => options.say(`${cluster}: ${step}`)
  const taken = copied.map(async (of) => {
    const name = `${of.setName}-mark-${Date.now().toString(36)}`
    if (of.copies) await runPod(place, { name, template: of.copies, args: ['mark', cluster], signal })
    if (restore === undefined) return []
    const step = { place, target, of, purpose: 'restore', signal, say, from: 'copy', atMs: restore.atMs } as const
    const id = restore.startedAtMs.toString(36)
    const last = await lastRestore(step)
    const planned = last?.id === id ? last : { ...(await planRestore(step)), id }
    if (planned.state !== 'restored') await exchangeVolumes(step, await fillVolumes(step, planned))
    const atMs = Math.min(...planned.volumes.map((volume) => volume.atMs))
    // The time of a copy is in whole seconds.
    return { component: of.component, atMs, lostMs: Math.max(0, restore.startedAtMs - atMs - 1_000) }
  })
  // None may go on after the lock is released.
  await Promise.allSettled(taken)
  return (await Promise.all(taken)).flat()
}
