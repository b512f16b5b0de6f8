import type { Component } from '../component.ts'
import { outputNamesOf } from './job-outputs.ts'

/**
 * Whether a component is a job that ignores changes of the components under `before` and `after`, and of all files but those under
 * `rerunOn`. A job with outputs has rules of its own.
 */
export function runsOnlyForListedFiles(component: Component | undefined): boolean {
  if (component?.kind !== 'job') return false
  return component.rerunOn !== undefined && component.run !== undefined && outputNamesOf(component).length === 0
}
