import { type Component, componentSchema } from './component.ts'
import { withoutRemovedSettings } from './conversions/stored-description.ts'
import type { Stack } from './stack.ts'

type FieldOf<Union> = Union extends unknown ? keyof Union : never

/** Lets code read a field without asking for the kind first. It is undefined in the kinds that lack it. */
type WithAllFields<One, All = One> = One extends unknown
  ? One & { readonly [Field in Exclude<FieldOf<All>, keyof One>]?: undefined }
  : never

export type StoredComponent = WithAllFields<Component>

/** The description of a release. One that was recovered from the running state has no fields, and no components. */
export interface StoredStack extends Partial<Omit<Stack, 'components'>> {
  readonly components: Readonly<Record<string, StoredComponent>>
}

const views = new WeakMap<object, StoredStack>()

/**
 * Returns a typed view of a description that any version has stored. Settings that did not exist then have their defaults. A component
 * that this version cannot parse appears as it was stored, so that the safety rules still see it.
 */
export function storedStack(description: unknown): StoredStack {
  if (!(description instanceof Object)) return { components: {} }
  const view = views.get(description) ?? { ...description, components: withDefaults(componentsAsStored(description)) }
  views.set(description, view)
  return view
}

/** Whether the user has given a service at least one check. */
export function hasChecks(component: StoredComponent | undefined): boolean {
  return Array.isArray(component?.checks) && component.checks.length > 0
}

/** Returns the components without defaults, for code that compares or rewrites what is stored. */
export function componentsAsStored(description: unknown): Readonly<Record<string, Partial<StoredComponent>>> {
  return (description as Partial<StoredStack> | null | undefined)?.components ?? {}
}

function withDefaults(components: ReturnType<typeof componentsAsStored>): StoredStack['components'] {
  const parsed = Object.entries(components).map(([name, stored]) => [
    name,
    componentSchema.safeParse(withoutRemovedSettings(stored)).data ?? stored,
  ])
  return Object.fromEntries(parsed)
}
