import { isDeepStrictEqual } from 'node:util'
import { buildIdVariable } from '@windlass/interfaces/process-environment'
import type { ProcessSet } from '@windlass/target/process-set'
import { type DesiredReplica, type DesiredSet, revisionOf } from './desired-set.ts'

/*
 * A single replica with `replace: side-by-side` has two slots, each with its own name and ports, and its versions use them in turn. The
 * supervisor knows a replica by its slot. To the rest of Windlass, the applied version is replica 0, and its predecessor replica 1.
 */

/** Converts the ordinal of a replica into its slot, or back. For any other set, the two are the same. */
export function swapOrdinal(set: DesiredSet | undefined, ordinal: number): number {
  const usesSpare = set?.applied.length === 1 && set.applied[0]?.ordinal === 1
  return usesSpare && ordinal < 2 ? 1 - ordinal : ordinal
}

/** Returns the version that still runs beside the applied one. */
export function predecessorOf({ applied, replicas }: DesiredSet): DesiredReplica | undefined {
  return replicas.find(({ ordinal }) => !applied.some((one) => one.ordinal === ordinal))
}

/** Returns the variable that identifies a build. It covers everything that makes a second version start, except for the slot. */
export function buildVariables(set: ProcessSet): Readonly<Record<string, string>> {
  if (set.sideBySide === undefined) return {}
  const { program, arguments: words, config, environment, content, container, secrets, secretVariables } = set
  const directory = set.prepare ? undefined : set.directory
  const secretNames = secrets.map(({ name, source }) => (source.from === 'literal' ? [name, source.value] : name))
  const build = { program, words, config, environment, content, container, secretNames, secretVariables, directory }
  return { [buildIdVariable]: revisionOf(build).slice(0, 12) }
}

interface SlotChoice {
  /** The new version as it would run in each slot. */
  readonly candidates: readonly DesiredReplica[]
  readonly before: DesiredSet | undefined
  /** Whether the serving version keeps running. */
  readonly startsBeside: boolean
  readonly isReady: (replica: DesiredReplica) => boolean
}

/** Chooses the slot for a version, and the predecessor that keeps running. A version that already runs stays where it is. */
export function chooseSlot({ candidates, before, startsBeside, isReady }: SlotChoice): {
  readonly slot: number
  readonly predecessor?: DesiredReplica | undefined
} {
  const [last, ...others] = before?.applied ?? []
  const keepsPorts = last && isDeepStrictEqual(last.launch.ports, candidates[last.ordinal]?.launch.ports)
  if (before === undefined || !keepsPorts || others.length > 0) return { slot: 0 }
  const earlier = predecessorOf(before)
  const serving = earlier && (isReady(earlier) || !isReady(last)) ? earlier : last
  const same = before.replicas.find(({ revision }) => candidates.some((one) => revision.startsWith(one.revision)))
  if (!startsBeside || same?.ordinal === serving.ordinal) return { slot: (same ?? serving).ordinal }
  return { slot: 1 - serving.ordinal, predecessor: serving }
}
