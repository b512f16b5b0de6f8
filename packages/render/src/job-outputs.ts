import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { outputsFileVariable } from '@windlass/interfaces/job-outputs'
import type { Component } from '@windlass/stack/component'
import { outputNamesOf } from '@windlass/stack/job-outputs'

/** The gate for the outputs of a job, if it has any. */
export function outputGates(component: Component): readonly GateSpec[] {
  const names = outputNamesOf(component)
  return names.length === 0 ? [] : [{ kind: 'job-outputs', names }]
}

/** The variable that names the file for the outputs of a job, if it has any. */
export function outputVariables(component: Component, file: string): Readonly<Record<string, string>> {
  return outputNamesOf(component).length === 0 ? {} : { [outputsFileVariable]: file }
}
