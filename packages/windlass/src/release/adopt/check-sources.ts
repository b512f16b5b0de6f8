import { isAbsolute } from 'node:path'
import { isCodedError } from '@windlass/errors/coded-error'
import { renderKubernetes } from '@windlass/render/kubernetes/render-kubernetes'
import { violationsOf } from '@windlass/render/kubernetes/rule-violations'
import type { KubernetesObject } from '@windlass/render/object/object'
import type { Component } from '@windlass/stack/component'
import { rulesOf, rulesOff } from '@windlass/stack/namespace-rules'
import { valueAt } from '@windlass/stack/path'
import type { Problem } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { readSources } from './read-sources.ts'

export interface SourceFindings {
  readonly problems: readonly Problem[]
  readonly notes: readonly string[]
  /** With the objects of its manifests and charts, if they could be read. */
  readonly stack?: Stack
}

/**
 * Reads the manifests and charts of a stack from `file`, and names each pod that does not meet the rules of the namespace:
 * in a warning if the rule is on, else in a note.
 */
export async function checkSources(described: Stack, file: string, signal: AbortSignal): Promise<SourceFindings> {
  // A chart of a repository is only downloaded if the file depends on what it renders.
  const isOptional = (one: Component) => one.kind === 'chart' && !one.chains && !one.valuesFiles
  const components = Object.entries(described.components).map(([name, one]) => [
    name,
    one.kind === 'chart' && isOptional(one) && !isAbsolute(one.chart) ? { ...one, objects: one.objects ?? [] } : one,
  ])
  try {
    return violationsIn(
      await readSources({ ...described, components: Object.fromEntries(components) }, { signal }),
      file,
    )
  } catch (error) {
    if (!isCodedError(error)) throw error
    if (error.code === 'STACK_INVALID') return { problems: error.details?.['problems'] as Problem[], notes: [] }
    const isNeeded = Object.values(described.components).some(
      (one) => (one.kind === 'chart' && !isOptional(one)) || (one.kind === 'manifests' && (one.path ?? one.chains)),
    )
    if (!isNeeded)
      return { problems: [], notes: [`The pods of charts and manifests were not checked. ${error.message}`] }
    const message = error.message.replace(/\.$/, '')
    return { problems: [{ severity: 'error', file, path: '', message, hint: error.hint }], notes: [] }
  }
}

function violationsIn(stack: Stack, file: string): SourceFindings {
  const { resources } = renderKubernetes({ stack })
  const rules = rulesOf(stack)
  const off = rulesOff(stack)
  const namespace = {
    level: rules.podSecurity === 'baseline' ? 'baseline' : 'restricted',
    policies: resources.filter(({ id }) => id.includes('/NetworkPolicy/')).map(({ body }) => body as never),
    hasLimits: rules.limits || off.includes('quota'),
  } as const
  const problems: Problem[] = []
  const notes: string[] = []
  for (const { component, body, isGuest } of resources) {
    const { kind } = stack.components[component] ?? {}
    if (!isGuest && kind !== undefined && kind !== 'chart' && kind !== 'manifests') continue
    const object = body as KubernetesObject
    const pods = `${object.kind} ${object.metadata.name}`
    // The StatefulSet of a chain is a component that the file does not list; Windlass replaces its pods.
    const doubt = isGuest && kind !== undefined ? doubtAbout(object) : undefined
    if (doubt) problems.push({ severity: 'warning', file, path: pods, ...doubt })
    if (object.kind === 'Job' && valueAt(object, ['spec', 'ttlSecondsAfterFinished']) !== undefined)
      notes.push(`${pods} outlives its \`ttlSecondsAfterFinished\`, so that it runs again only when it changes.`)
    const violations = violationsOf(object, namespace)
    for (const { rule, effect } of violations.filter((one) => !off.includes(one.rule))) {
      const value = rule === 'podSecurity' ? 'unchanged' : 'false'
      const hint = `Change its pods, or set environments.${stack.environment}.rules.${rule} to ${value}.`
      problems.push({ severity: 'warning', file, path: pods, message: effect, hint })
    }
    const unmet = violations
      .filter(({ rule }) => off.includes(rule))
      .map(({ rule, effect }) => `with ${rule} it ${effect}`)
    if (unmet.length > 0) notes.push(`${pods} does not meet \`rules\` that are off: ${unmet.join('; ')}.`)
  }
  return { problems, notes, stack }
}

/** A setting that limits what a deploy can do. */
function doubtAbout(object: KubernetesObject): Pick<Problem, 'message' | 'hint'> | undefined {
  if (valueAt(object, ['spec', 'updateStrategy', 'type']) !== 'OnDelete') return undefined
  return {
    message: 'has the update strategy OnDelete: a change of its pods cannot be verified, and is refused',
    hint: 'Use RollingUpdate, or name the StatefulSet under `chains`.',
  }
}
