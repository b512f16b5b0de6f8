import { podTemplateOf } from '../object/demand.ts'
import { type KubernetesObject, resourceId } from '../object/object.ts'

/**
 * Returns a function that adds the hooks of a chart to the ids of what an object needs first. As in Helm, hooks run before or after all
 * other programs, and one after the other by weight and name. Routes, Services and configuration wait for the early ones too.
 */
export function hookOrder(
  objects: readonly KubernetesObject[],
): (object: KubernetesObject, needs: readonly string[]) => readonly string[] {
  const programs = objects.filter((object) => podTemplateOf(object) !== undefined)
  if (programs.every((program) => placeOf(program).stage === 0)) return (_, needs) => needs
  const earlyHooks = programs.filter(isEarlyHook)
  const waiting = new Set(objects.filter((object) => waitsFor(earlyHooks, object)).map(resourceId))
  return (object, needs) => {
    if (waiting.has(resourceId(object))) return [...needs, ...earlyHooks.map(resourceId)]
    const own = isEarlyHook(object) ? needs.filter((id) => !waiting.has(id)) : needs
    if (podTemplateOf(object) === undefined) return own
    return [...own, ...programs.filter((program) => isBefore(placeOf(program), placeOf(object))).map(resourceId)]
  }
}

/** The kinds whose changes reach clients or running pods at once. */
const liveKinds: ReadonlySet<string> = new Set([
  'ConfigMap',
  'GRPCRoute',
  'HTTPRoute',
  'Ingress',
  'IngressRoute',
  'Middleware',
  'Secret',
  'Service',
  'TraefikService',
])

/** Whether an object must stay as it is until these hooks have succeeded. Configuration that one of them names comes first instead. */
function waitsFor(earlyHooks: readonly KubernetesObject[], object: KubernetesObject): boolean {
  const { kind, metadata } = object
  if (earlyHooks.length === 0 || !liveKinds.has(kind) || isEarlyHook(object)) return false
  const podSpecs = JSON.stringify(earlyHooks.map((hook) => podTemplateOf(hook)?.spec))
  const isConfiguration = kind === 'ConfigMap' || kind === 'Secret'
  return !(isConfiguration && podSpecs.includes(JSON.stringify(metadata.name)))
}

function isEarlyHook(object: KubernetesObject): boolean {
  return placeOf(object).stage === -1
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
