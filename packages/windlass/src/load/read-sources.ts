import { readFile } from 'node:fs/promises'
import type { Capabilities } from '@windlass/cluster/capabilities'
import type { ClusterTarget } from '@windlass/cluster/cluster-target'
import { mayFail } from '@windlass/errors/may-fail'
import { continuedChart, releaseNameOf, withFormerChartNames } from '@windlass/render/chart-identity'
import type { ChartObject } from '@windlass/render/chart-objects'
import { namespaceOf } from '@windlass/render/object/context'
import { isSecret, sourceObjects } from '@windlass/render/source-objects'
import { latestRelease, readRecentReleases } from '@windlass/rollout/history'
import { readReusedDescription } from '@windlass/rollout/present-release'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { parseKubernetesYaml } from '@windlass/stack/kubernetes-yaml'
import { withFormerRules } from '@windlass/stack/namespace-rules'
import { isRecord, recordAt } from '@windlass/stack/path'
import { invalidStack } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import { storedValuesAnnotation } from '@windlass/target/resource'
import type { OpenedTarget } from '../target/opened-target.ts'
import { readManifestFiles } from './manifest-files.ts'
import { type ChartOptions, renderChart } from './render-charts.ts'
import { chooseSetValues, isSetValuesSecret, type SetValueFlags, setValuesSecret } from './set-values.ts'

interface SourceOptions {
  /** Description of the former release. */
  readonly former?: Stack | undefined
  /** Description of the release whose values of `--set` are kept, if that is not the former one. */
  readonly lastBegun?: Stack | undefined
  /** Asks the cluster for which charts are rendered, if there is one. */
  readonly capabilities?: ((signal: AbortSignal) => Promise<Capabilities>) | undefined
  /** The namespace in which the objects will run. Without it, the values of Secrets are left out for good. */
  readonly cluster?:
    | {
        readonly existing?: ClusterTarget['existing']
        readonly storedValues?: Omit<ClusterTarget['storedValues'], 'setByOthers'>
      }
    | undefined
  /** The flags that set values of the charts. By default, each keeps the recorded ones. */
  readonly valueFlags?: SetValueFlags | undefined
  /** Whether recorded values of `--set` need `--reuse-values` or `--reset-values`. */
  readonly demandsValueChoice?: boolean | undefined
  /** Gets the notes that name the keys of those values. */
  readonly say?: (notes: readonly string[]) => void
  /** Gets the warnings about the values of charts. */
  readonly warn?: (warnings: readonly string[]) => void
  readonly signal: AbortSignal
}

/** Whether the objects of a component have yet to be read from its files. */
function isUnread(component: Component): component is ComponentOf<'manifests' | 'chart'> {
  return (component.kind === 'chart' || component.kind === 'manifests') && component.objects === undefined
}

/**
 * The stack with the objects of its manifests and charts. A component that already has objects keeps them, so that `set`
 * and a rollback need no files. Throws `STACK_INVALID` with the problems of the files, and what {@link renderChart} throws.
 */
export async function readSources(described: Stack, options: SourceOptions): Promise<Stack> {
  const { signal } = options
  const former = options.former ?? undefined
  const stack = withFormerChartNames(withFormerRules(described, former), former)
  const unread = Object.values(stack.components).filter(isUnread)
  if (unread.length === 0) return stack
  const begun = options.lastBegun ?? undefined
  const capabilities = unread.some(({ kind }) => kind === 'chart') ? await options.capabilities?.(signal) : undefined
  const entries = Object.entries(stack.components).map(async ([name, component]): Promise<[string, Component]> => {
    if (!isUnread(component)) return [name, component]
    if (component.kind === 'manifests') {
      const objects = await manifestObjects(component, namespaceOf(stack), signal)
      return [name, { ...component, objects: await withValuesApart(objects, options) }]
    }
    const chartIn = (earlier: Stack | undefined) =>
      formerChart(earlier?.components[continuedChart(stack, name, earlier) ?? name], options)
    const before = await chartIn(former)
    const recording = (await chartIn(begun)) ?? before
    return [name, await readChart({ stack, name, component, before, capabilities }, recording, options)]
  })
  return { ...stack, components: Object.fromEntries(await Promise.all(entries)) }
}

async function readChart(
  described: Pick<ChartOptions, 'stack' | 'name' | 'component' | 'before' | 'capabilities'>,
  recording: ChartOptions['before'],
  options: SourceOptions,
): Promise<Component> {
  const { stack, name, component, before } = described
  const { cluster, valueFlags = {}, warn, say, signal } = options
  const fileValues = await readFileValues(component, signal)
  const { record, notes, warnings } = chooseSetValues({
    chart: name,
    earlier: { secret: recording?.objects.find(isSetValuesSecret), values: recording?.values },
    present: { values: component.values, merged: fileValues },
    flags: valueFlags,
    demandsChoice: options.demandsValueChoice,
  })
  say?.(notes)
  warn?.(warnings)
  const chart = await renderChart({
    ...described,
    before: before && { ...before, objects: before.objects.filter((object) => !isSetValuesSecret(object)) },
    setValues: record?.values,
    fileValues,
    existing: cluster?.existing,
    warn,
    signal,
  })
  const recorded = record ? [setValuesSecret(releaseNameOf(stack, name, chart), record)] : []
  // The releases of other charts have always contained their Secrets.
  const isApart = chart.isGuest || chart.chains || chart.valuesFiles || record
  return isApart ? { ...chart, objects: await withValuesApart([...chart.objects, ...recorded], options) } : chart
}

/** {@link readSources} for a command that changes nothing, and that works without the right to read Secrets and records. */
export async function readSourcesAt(stack: Stack, target: OpenedTarget, signal: AbortSignal): Promise<Stack> {
  const { capabilities, records } = target
  const releases = await readRecentReleases({ records, signal }).catch(mayFail({ signal }))
  const former = releases && latestRelease(releases)?.description
  const lastBegun = releases && (await readReusedDescription({ target, signal }, releases))
  return readSources(stack, { former, lastBegun, capabilities, cluster: releases ? target : undefined, signal })
}

async function manifestObjects({ path = [] }: ComponentOf<'manifests'>, namespace: string, signal: AbortSignal) {
  const files = await readManifestFiles([path].flat(), signal)
  const { objects, problems } = sourceObjects(files.documents, namespace)
  const all = [...files.problems, ...problems]
  if (all.length > 0) throw invalidStack(all)
  return objects.map(({ value }) => value)
}

/** The objects, where each Secret names the place of its values instead of containing them. */
function withValuesApart(objects: readonly ChartObject[], { cluster, signal }: SourceOptions): Promise<ChartObject[]> {
  const separated = objects.map(async (object) => {
    if (!isSecret(object) || object['data'] === undefined) return object
    const { data, metadata, ...secret } = object
    const store = await cluster?.storedValues?.nameOf(metadata.name, data as Record<string, string>, signal)
    // An object that was copied from a cluster has its values here too.
    const { 'kubectl.kubernetes.io/last-applied-configuration': _, ...written } = recordAt(metadata, ['annotations'])
    const annotations = { ...written, [storedValuesAnnotation]: store ?? 'none' }
    return { ...secret, metadata: { ...metadata, annotations } }
  })
  return Promise.all(separated)
}

/** A chart of the former release as it was rendered, with the values of its Secrets. */
async function formerChart(component: Component | undefined, { cluster, signal }: SourceOptions) {
  if (component?.kind !== 'chart' || component.objects === undefined) return undefined
  const objects = component.objects.map(async (object): Promise<ChartObject> => {
    const { [storedValuesAnnotation]: store, ...annotations } = recordAt(object, ['metadata', 'annotations'])
    if (store === undefined) return object as ChartObject
    const { annotations: _, ...metadata } = object.metadata
    const filled = (await cluster?.storedValues?.filled(object, signal)) ?? object
    return { ...filled, metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations } }
  })
  return { ...component, objects: await Promise.all(objects) }
}

/**
 * Merges the `valuesFiles` and the `values` of a chart as Helm does, without the chart's defaults. Leaves out a file that cannot be
 * read: Helm gets it next, and reports the reason.
 */
async function readFileValues(
  { valuesFiles = [], values }: Pick<ComponentOf<'chart'>, 'valuesFiles' | 'values'>,
  signal: AbortSignal,
): Promise<unknown> {
  const documents = valuesFiles.map((file) =>
    readFile(file, { encoding: 'utf8', signal })
      .then(parseKubernetesYaml)
      .catch(mayFail({ fallback: [] })),
  )
  return [...(await Promise.all(documents)).flat(), values ?? {}].reduce(merged, {})
}

function merged(earlier: unknown, later: unknown): unknown {
  if (!isRecord(earlier) || !isRecord(later)) return later
  const entries = Object.entries(later).map(([key, value]) => [key, merged(earlier[key], value)])
  return { ...earlier, ...Object.fromEntries(entries) }
}
