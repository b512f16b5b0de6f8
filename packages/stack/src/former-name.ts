import type { Stack } from './stack.ts'

/*
 * A rename changes only what the stack file and the commands call a component. Its objects, replicas, data and backups keep
 * the name under which they were created, so nothing moves, and a rollback finds everything where it was.
 */

interface Named {
  readonly components: Readonly<Record<string, { readonly formerName?: string | undefined }>>
}

/** The name that the objects, replicas, data and backups of a component have. */
export function originalNameOf({ components }: Named, name: string): string {
  return components[name]?.formerName ?? name
}

/** The name that a component of `stack` has in `other`, an earlier or later state of it; `undefined` if it is not there. */
export function nameIn(other: Named, stack: Named, name: string): string | undefined {
  const original = originalNameOf(stack, name)
  return Object.keys(other.components).find((candidate) => originalNameOf(other, candidate) === original)
}

/**
 * Finds a component that continues one of `latest`, but does not state its original name. The stack file itself has to keep
 * that name, because a restore on another machine has no history to find it in.
 */
export function forgottenName(
  stack: Named,
  latest: Named,
): { readonly name: string; readonly continued: string; readonly original: string } | undefined {
  for (const [name, { formerName }] of Object.entries(stack.components)) {
    // A user corrects a wrong `formerName` by setting it to the component's own name.
    if (formerName === name) continue
    const continued = originalNameOf(stack, name)
    const original = originalNameOf(latest, continued)
    if (original !== continued) return { name, continued, original }
  }
  return undefined
}

/** Reads the names in the description of a release. One that was recovered from the running state has none. */
export function namesIn(description: Stack | undefined): Named {
  return { components: description?.components ?? {} }
}

/** The name of the component that was created as `original`, in the description of a release. */
export function currentNameOf(description: Stack | undefined, original: string): string {
  return nameIn(namesIn(description), { components: {} }, original) ?? original
}
