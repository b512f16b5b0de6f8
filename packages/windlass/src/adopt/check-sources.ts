import { isAbsolute } from 'node:path'
import { isCodedError } from '@windlass/errors/coded-error'
import { type SourceFindings, violationsIn } from '@windlass/render/source-findings'
import type { Component } from '@windlass/stack/component'
import type { Problem } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { readSources } from '../load/read-sources.ts'
import type { SetValueFlags } from '../load/set-values.ts'

/** A chart may refuse to render because it misses a version or a kind that the real cluster has. */
const mayDependOnCluster = /requires kubeVersion|execution error at|renders no objects/

/**
 * Reads the manifests and charts of a stack from `file`, and names each pod that does not meet the rules of the namespace:
 * in a warning if the rule is on, else in a note. Every chart gets the values of `valueFlags`.
 */
export async function checkSources(
  described: Stack,
  file: string,
  options: { readonly valueFlags?: SetValueFlags; readonly signal: AbortSignal },
): Promise<SourceFindings> {
  // A chart of a repository is only downloaded if the file depends on what it renders.
  const isOptional = (one: Component) => one.kind === 'chart' && !one.chains && !one.valuesFiles
  const components = Object.entries(described.components).map(([name, one]) => [
    name,
    one.kind === 'chart' && isOptional(one) && !isAbsolute(one.chart) ? { ...one, objects: one.objects ?? [] } : one,
  ])
  try {
    return violationsIn(await readSources({ ...described, components: Object.fromEntries(components) }, options), file)
  } catch (error) {
    if (!isCodedError(error)) throw error
    if (error.code === 'STACK_INVALID') return { problems: error.details?.['problems'] as Problem[], notes: [] }
    const isNeeded = Object.values(described.components).some(
      (one) => (one.kind === 'chart' && !isOptional(one)) || (one.kind === 'manifests' && (one.path ?? one.chains)),
    )
    if (!isNeeded && error.code === 'LOCAL_PROGRAM_MISSING')
      return { problems: [], notes: [`The pods of charts and manifests were not checked. ${error.message}`] }
    const message = error.message.replace(/\.$/, '')
    const severity = !isNeeded && mayDependOnCluster.test(message) ? 'warning' : 'error'
    return { problems: [{ severity, file, path: '', message, hint: error.hint }], notes: [] }
  }
}
