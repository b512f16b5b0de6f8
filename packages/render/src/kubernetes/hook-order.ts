import { podTemplateOf } from '../object/demand.ts'
import { type KubernetesObject, resourceId } from '../object/object.ts'

/**
 * Returns a function that lists the ids of the programs that must be ready before that of an object starts. As in Helm,
 * the hooks of a chart run before or after all others, and one after the other by weight and name.
 */
export function programOrder(objects: readonly KubernetesObject[]): (object: KubernetesObject) => readonly string[] {
  const programs = objects
    .filter((object) => podTemplateOf(object) !== undefined)
    .map((object) => ({ id: resourceId(object), place: placeOf(object) }))
  if (programs.every(({ place }) => place.stage === 0)) return () => []
  return (object) => {
    const own = placeOf(object)
    return programs.filter(({ place }) => isBefore(place, own)).map(({ id }) => id)
  }
}

interface HookPosition {
  /** -1 before the other programs, 1 after them. */
  readonly stage: -1 | 0 | 1
  readonly weight: number
  readonly name: string
}

function placeOf({ metadata: { name, annotations } }: KubernetesObject): HookPosition {
  const events = annotations?.['helm.sh/hook'] ?? ''
  const stage = events.includes('pre-') ? -1 : events.includes('post-') ? 1 : 0
  return { stage, weight: Number(annotations?.['helm.sh/hook-weight'] ?? 0), name }
}

function isBefore(one: HookPosition, other: HookPosition): boolean {
  if (one.stage !== other.stage) return one.stage < other.stage
  if (one.stage === 0) return false
  return one.weight === other.weight ? one.name < other.name : one.weight < other.weight
}
