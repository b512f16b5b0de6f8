import { CodedError } from '@windlass/errors/coded-error'
import type { Component } from './component.ts'
import type { Stack } from './stack.ts'

type FieldOf<Union> = Union extends unknown ? keyof Union : never

/** Lets code read a field without asking for the kind first. It is undefined in the kinds that lack it. */
type WithAllFields<One, All = One> = One extends unknown
  ? One & { readonly [Field in Exclude<FieldOf<All>, keyof One>]?: undefined }
  : never

export type StoredComponent = WithAllFields<Component>

export function componentsIn(description: Stack | undefined): Readonly<Record<string, StoredComponent>> {
  return description?.components ?? {}
}

/** Returns the stack of a release that must have one. Throws `STACK_RECORD_INVALID`. */
export function knownStack(description: Stack | undefined): Stack {
  if (description) return description
  throw new CodedError('STACK_RECORD_INVALID', 'The stack file of the release is not stored.', {
    hint: 'Deploy the stack file again, which stores it.',
  })
}

/** Whether the user has given a service at least one check. */
export function hasChecks(component: StoredComponent | undefined): boolean {
  return Array.isArray(component?.checks) && component.checks.length > 0
}
