import { outputReferences } from '@windlass/interfaces/job-outputs'
import { isRecord, type Path } from '../path.ts'
import type { Stack } from '../stack.ts'

/** The settings that may use the outputs of jobs. */
const usingKeys = ['env', 'run', 'args', 'config', 'prepare'] as const

export interface UsedOutput {
  readonly job: string
  readonly name: string
  /** The path relative to the component. */
  readonly path: Path
}

/** Every reference of a component that has the form of an output. */
export function usedOutputs(component: object): readonly UsedOutput[] {
  const below = (value: unknown, path: Path): readonly UsedOutput[] => {
    if (typeof value === 'string')
      return [...value.matchAll(outputReferences)].map(([, job = '', name = '']) => ({ job, name, path }))
    if (Array.isArray(value)) return value.flatMap((item, index) => below(item, [...path, index]))
    return isRecord(value) ? Object.entries(value).flatMap(([key, item]) => below(item, [...path, key])) : []
  }
  return usingKeys.flatMap((key) => below(Object(component)[key], [key]))
}

/** The names of the outputs of a component; none unless it is a job that declares some. */
export function outputNamesOf(component: object | undefined): readonly string[] {
  const { outputs = [], secretOutputs = [] }: { outputs?: string[]; secretOutputs?: string[] } = component ?? {}
  return [...outputs, ...secretOutputs]
}

/** The jobs whose outputs a component uses. Other texts of that form stay as they are. */
export function jobsUsedBy(component: object, jobOf: (name: string) => object | undefined): readonly string[] {
  return [...new Set(usedOutputs(component).map(({ job }) => job))].filter(
    (job) => outputNamesOf(jobOf(job)).length > 0,
  )
}

/** Lists the references to outputs that are still mere text, for each component that has some. */
export function unfilledOutputs({
  components,
}: Stack): readonly { readonly component: string; readonly outputs: readonly string[] }[] {
  return Object.entries(components).flatMap(([component, settings]) => {
    const used = usedOutputs(settings).filter(({ job, name }) => outputNamesOf(components[job]).includes(name))
    return used.length === 0
      ? []
      : { component, outputs: [...new Set(used.map(({ job, name }) => `$(${job}.${name})`))] }
  })
}

/** The stack with the outputs that it knows in the place of their references. */
export function withOutputs(stack: Stack): Stack {
  const { outputs } = stack
  if (outputs === undefined) return stack
  const fill = (_: string, value: unknown) =>
    typeof value === 'string'
      ? value.replaceAll(outputReferences, (reference, job: string, name: string) => outputs[job]?.[name] ?? reference)
      : value
  const components = Object.entries(stack.components).map(([name, component]) => {
    const settings = usingKeys.flatMap((key) =>
      Object(component)[key] ? [[key, JSON.parse(JSON.stringify(Object(component)[key]), fill)]] : [],
    )
    return [name, { ...component, ...Object.fromEntries(settings) }]
  })
  return { ...stack, components: Object.fromEntries(components) }
}
