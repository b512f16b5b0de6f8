import type { Backup } from '@windlass/stack/backup'
import type { ComponentKind, ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import { objectNameOf } from '../object/context.ts'
import { podsOf } from '../promql/series-labels.ts'

interface Named {
  readonly name: string
  /** Name of its workload, its autoscaler and its other objects. */
  readonly objectName: string
}

/** A component shown on dashboards. */
interface Subject<K extends ComponentKind> extends Named {
  readonly component: ComponentOf<K>
}

/**
 * Input of the dashboards: the `monitoring` component, which sets the alert thresholds, and the components that have
 * panels of their own.
 */
export interface Subjects {
  readonly stack: Stack
  readonly namespace: string
  readonly monitoring: ComponentOf<'monitoring'>
  readonly chains: readonly Subject<'chain'>[]
  readonly detectors: readonly Subject<'detector'>[]
  /** Detectors that read a topic. */
  readonly consumers: readonly Subject<'detector'>[]
  readonly caches: readonly Subject<'cache'>[]
  readonly autoscaled: readonly Autoscaled[]
  readonly backedUp: readonly (Named & { readonly backup: Backup })[]
}

export type Autoscaled = Subject<'chain'> | Subject<'detector'> | Subject<'service'>

/** The subjects of a stack, sorted by name. */
export function subjectsOf(stack: Stack, namespace: string, monitoring: ComponentOf<'monitoring'>): Subjects {
  const detectors = componentsOfKind(stack, 'detector')
  const autoscaled = [...componentsOfKind(stack, 'chain'), ...detectors, ...componentsOfKind(stack, 'service')].filter(
    ({ component }) => component.autoscaling !== undefined,
  )
  return {
    stack,
    namespace,
    monitoring,
    chains: componentsOfKind(stack, 'chain'),
    detectors,
    consumers: detectors.filter(
      ({ component }) => component.role !== 'api' && component.sources.some(({ kind }) => kind === 'kafka'),
    ),
    caches: componentsOfKind(stack, 'cache'),
    autoscaled,
    backedUp: Object.entries(stack.components)
      .flatMap(([name, component]) => {
        const backup = 'backup' in component ? component.backup : undefined
        return backup === undefined ? [] : [{ name, objectName: objectNameOf(stack, name), backup }]
      })
      .toSorted(byName),
  }
}

/** Regular expression for the names of all pods of these components. */
export function podNamesOf(namespace: string, subjects: readonly Named[]): string {
  return anyOf(subjects.map(({ objectName }) => podsOf(namespace, objectName).pod.matches))
}

/** Regular expression for the object names of these components. */
export function objectNamesOf(subjects: readonly Named[]): string {
  return anyOf(subjects.map(({ objectName }) => objectName))
}

/** Regular expression for the names of the volume claims of these components. */
export function claimNamesOf(subjects: readonly Named[]): string {
  return `.+-${objectNamesOf(subjects)}-[0-9]+`
}

function componentsOfKind<K extends ComponentKind>(stack: Stack, kind: K): Subject<K>[] {
  return Object.entries(stack.components)
    .filter((entry): entry is [string, ComponentOf<K>] => entry[1].kind === kind)
    .map(([name, component]) => ({ name, objectName: objectNameOf(stack, name), component }))
    .toSorted(byName)
}

function byName(a: Named, b: Named): number {
  return a.name < b.name ? -1 : 1
}

function anyOf(patterns: readonly string[]): string {
  return patterns.length === 1 ? patterns.join('') : `(${patterns.join('|')})`
}
