import { basename } from 'node:path'
import type { Capabilities } from '@windlass/cluster/capabilities'
import type { ClusterTarget } from '@windlass/cluster/cluster-target'
import { CodedError } from '@windlass/errors/coded-error'
import { runProgram } from '@windlass/local/run-program'
import { installedChart, isInstallHook, updatedChart } from '@windlass/render/chart-hooks'
import { releaseNameOf } from '@windlass/render/chart-identity'
import {
  type ChartObject,
  chartObjectsIn,
  type RenderedChart,
  withGeneratedMarked,
  withoutGeneratedMark,
  withRunningValues,
} from '@windlass/render/chart-objects'
import { doubtfulValues } from '@windlass/render/doubtful-values'
import { type Renderings, randomObjects, withKeptValues } from '@windlass/render/kept-values'
import { namespaceOf } from '@windlass/render/object/context'
import { withChosenHashes } from '@windlass/render/password-hashes'
import { asStored, isSecret, withoutNulls } from '@windlass/render/source-objects'
import type { ComponentOf } from '@windlass/stack/component'
import { rulesOf } from '@windlass/stack/namespace-rules'
import { recordAt, valueAt } from '@windlass/stack/path'
import type { Stack } from '@windlass/stack/stack'
import { assignedText, assignmentsOf, helmArguments, type SetValues } from './set-assignments.ts'

/** Without a cluster, charts are rendered for the newest version that Windlass was tested with. */
export const usualCapabilities: Capabilities = { version: 'v1.35.0', apiVersions: [] }

type Chart = ComponentOf<'chart'>
type ChartWithObjects = Chart & { objects: ChartObject[] }

export interface ChartOptions {
  readonly stack: Stack
  readonly name: string
  readonly component: Chart
  /** The chart in the former release. */
  readonly before: ChartWithObjects | undefined
  readonly setValues?: SetValues | undefined
  /** The merged `valuesFiles` and `values`. */
  readonly fileValues: unknown
  readonly capabilities: Capabilities | undefined
  readonly existing: ClusterTarget['existing'] | undefined
  readonly warn?: ((warnings: readonly string[]) => void) | undefined
  readonly signal: AbortSignal
}

/**
 * A chart with its objects, as `helm template` renders them. Random values stay those of the former release, or those of
 * the objects that it adopts; an adoption runs no hook.
 *
 * Throws `WINDLASS_CHART_UNUSABLE` if the chart has no objects, some in another namespace, or a random part that cannot be kept.
 */
export async function renderChart(options: ChartOptions): Promise<ChartWithObjects> {
  const { stack, component, before, existing, signal } = options
  if (before !== undefined) return renderUpdate(options, before)
  const isVisitor = !rulesOf(stack).defaultDeny || component.chains !== undefined || component.valuesFiles !== undefined
  const helm = await helmReleaseOf(options, isVisitor)
  const isGuest = isVisitor || helm !== undefined
  const chart = isGuest ? { ...component, isGuest, releaseName: helm?.name ?? component.releaseName } : component
  const renderings = await renderTwice({ ...options, component: chart }, (helm?.revision ?? 1) > 1)
  const random = randomObjects(renderings)
  const workloads = renderings[0].objects.filter(({ kind }) => workloadKinds.has(kind))
  const sought = isGuest ? renderings[0].objects : [...new Set([...random, ...workloads])]
  const running = (await existing?.counterparts(sought, signal)) ?? []
  // A claim or a definition may be left from an installation that is long gone.
  const isAdoption =
    helm !== undefined || running.some(({ object, isForeign }) => isForeign && workloadKinds.has(object.kind))
  const live = running.map(({ object }) => object as unknown as ChartObject)
  const [rendered, again] = withKeptValues(
    withChosenHashes(renderings, [live], chosenValues(options)),
    [live],
    lostRandomPart(options.name),
  )
  const objects = withRunningValues(rendered.objects, again.objects, live)
  return {
    ...chart,
    objects: withGeneratedMarked(isAdoption ? objects : installedChart({ ...rendered, objects }), random),
  }
}

/**
 * Renders a chart that is already deployed. Random values in the cluster take precedence over stored ones: a password
 * may have been changed by hand, or its Secret may have been kept while the chart lacked it.
 */
async function renderUpdate(options: ChartOptions, before: ChartWithObjects): Promise<ChartWithObjects> {
  const { name, component, existing, signal } = options
  const kept = before.isGuest ? { isGuest: true, releaseName: component.releaseName ?? before.releaseName } : {}
  const chart = { ...component, ...kept }
  const renderings = await renderTwice({ ...options, component: chart }, true)
  const random = randomObjects(renderings)
  const stored = before.objects.map(normalFormOf(chart, options.setValues))
  const former = stored.map(withoutGeneratedMark)
  const live = ((await existing?.counterparts(random, signal)) ?? []).map(
    ({ object }) => object as unknown as ChartObject,
  )
  const hashed = withChosenHashes(renderings, [live, former], chosenValues(options))
  const updated = updatedChart(...withKeptValues(hashed, [live, former], lostRandomPart(name)), former)
  options.warn?.(doubtfulValues(hashed, former))
  const isInstalled = updated === former && former.some(isInstallHook) && (await hasOnlyDataLeft(options, former))
  const objects = isInstalled ? former.filter((object) => !isInstallHook(object)) : updated
  // Unchanged objects stay as stored, because marking Secrets as generated must not cause a release by itself.
  return { ...chart, objects: objects === former ? stored : withGeneratedMarked(objects, random) }
}

function chosenValues({ fileValues, setValues = { set: [], setString: [] } }: ChartOptions): unknown {
  return [Object.fromEntries(assignmentsOf(setValues).map((one) => [one.key, assignedText(one)])), fileValues]
}

/** Whether `down` has removed the workloads of a chart and kept a volume, which its install hooks have set up already. */
async function hasOnlyDataLeft({ existing, signal }: ChartOptions, objects: readonly ChartObject[]): Promise<boolean> {
  const workloads = objects.filter(({ kind }) => workloadKinds.has(kind))
  const claims = objects
    .flatMap(claimNamesOf)
    .map((name) => ({ apiVersion: 'v1', kind: claimKind, metadata: { name } }))
  if (existing === undefined || claims.length === 0) return false
  const found = await existing.counterparts([...workloads, ...claims], signal)
  return found.length > 0 && found.every(({ object }) => object.kind === claimKind)
}

const claimKind = 'PersistentVolumeClaim'

/** The claims that the first pod of a workload mounts. */
function claimNamesOf(object: ChartObject): readonly string[] {
  const listAt = (...path: string[]) => [valueAt(object, ['spec', ...path]) ?? []].flat()
  const templates = listAt('volumeClaimTemplates').map((template) => valueAt(template, ['metadata', 'name']))
  const mounted = listAt('template', 'spec', 'volumes').flatMap(
    (volume) => valueAt(volume, ['persistentVolumeClaim', 'claimName']) ?? [],
  )
  return [...templates.map((template) => `${template}-${object.metadata.name}-0`), ...mounted.map(String)]
}

function lostRandomPart(name: string) {
  return ({ kind, metadata }: ChartObject, key: string) =>
    unusable(
      name,
      `changes \`${key}\` of ${kind} \`${metadata.name}\` so that the random part of its value cannot be kept`,
      'Nothing was changed. Write the new value into that object in the cluster, with the random part that it has, and deploy again.',
    )
}

function renderTwice(options: ChartOptions, isUpgrade: boolean): Promise<Renderings> {
  return Promise.all([objectsOf(options, isUpgrade), objectsOf(options, isUpgrade)])
}

const workloadKinds: ReadonlySet<string> = new Set(['StatefulSet', 'Deployment', 'DaemonSet'])

/**
 * Finds the Helm release that a chart takes over. If the stack file names none, a release of the same chart is used,
 * because under another release name all pods would run twice.
 */
async function helmReleaseOf({ stack, name, component, existing, signal }: ChartOptions, isVisitor: boolean) {
  const releases = (await existing?.helmReleases(signal)) ?? []
  const named = releases.find((release) => release.name === releaseNameOf(stack, name, component))
  if (named !== undefined || component.releaseName !== undefined || !isVisitor) return named
  const claimed = Object.values(stack.components).map((other) => other.kind === 'chart' && other.releaseName)
  const chartNameOf = ({ chart }: Chart) => basename(chart).replace(/(-v?\d+\.\d+.*)?\.tgz$|:[^:]+$/, '')
  const free = releases.filter((release) => !claimed.includes(release.name))
  const alike = free.filter((release) => release.chart === chartNameOf(component))
  const exact = alike.find((release) => release.name === name)
  const twins = Object.values(stack.components).filter(
    (other) => other.kind === 'chart' && other.releaseName === undefined && other.chart === component.chart,
  )
  if (exact !== undefined || alike.length === 0) return exact ?? free.find((release) => release.name === name)
  if (alike.length === 1 && twins.length === 1) return alike[0]
  const names = alike.map((release) => release.name).join(', ')
  throw unusable(name, `is installed here by Helm as ${names}`, 'Set `releaseName` to one of them, or to a new name.')
}

/** The form in which the objects of a chart are compared with those of the cluster, and their Secrets stored apart. */
function normalFormOf(
  { isGuest, chains, valuesFiles }: Chart,
  setValues: SetValues | undefined,
): (object: ChartObject) => ChartObject {
  return (object) => {
    if (!isGuest && !(isSecret(object) && (chains || valuesFiles || setValues))) return object
    const normal = asStored(withoutNulls(object) as ChartObject)
    if (!isSecret(normal) || Object.keys(recordAt(normal, ['metadata', 'annotations'])).length > 0) return normal
    const { annotations: _, ...metadata } = normal.metadata
    return { ...normal, metadata }
  }
}

async function objectsOf(options: ChartOptions, isUpgrade: boolean): Promise<RenderedChart> {
  const { stack, name, component, capabilities = usualCapabilities, signal } = options
  const { chart, repository, version, values, valuesFiles = [] } = component
  const namespace = namespaceOf(stack)
  const args = [
    ...['template', releaseNameOf(stack, name, component), chart, '--namespace', namespace, '--include-crds'],
    // Helm splits the option at commas, as a line of CSV.
    ...valuesFiles.flatMap((file) => ['--values', /[",]/.test(file) ? `"${file.replaceAll('"', '""')}"` : file]),
    ...['--values', '-', '--kube-version', capabilities.version],
    ...helmArguments(options.setValues),
    ...(capabilities.apiVersions.length === 0 ? [] : ['--api-versions', capabilities.apiVersions.join(',')]),
    ...(repository === undefined ? [] : ['--repo', repository]),
    ...(version === undefined ? [] : ['--version', version]),
  ]
  const helm = { program: 'helm', purpose: `render the chart of \`${name}\``, input: JSON.stringify(values), signal }
  const text = await runProgram({ ...helm, args: isUpgrade ? [...args, '--is-upgrade'] : args }).catch((error) => {
    // Some charts refuse an upgrade unless they can look their passwords up. These are kept here in any case.
    if (!isUpgrade || !/must provide your current passwords/.test(String(error))) throw error
    return runProgram({ ...helm, args })
  })
  let rendered: RenderedChart
  try {
    rendered = chartObjectsIn(text)
  } catch (cause) {
    throw unusable(name, 'renders something that is no Kubernetes object', 'Check its values.', cause)
  }
  const objects = rendered.objects.map(normalFormOf(component, options.setValues))
  const elsewhere = objects.find(
    ({ metadata }) => ![undefined, namespace].includes(metadata['namespace'] as string | undefined),
  )
  if (objects.length === 0) throw unusable(name, 'renders no objects', 'Check its values.')
  if (elsewhere === undefined) return { ...rendered, objects }
  const { kind, metadata } = elsewhere
  const reason = `has ${kind} \`${metadata.name}\` in namespace \`${metadata['namespace']}\`, but a release uses only \`${namespace}\``
  throw unusable(name, reason, 'Set the values of the chart so that all of its objects are in that namespace.')
}

function unusable(name: string, reason: string, hint: string, cause?: unknown): CodedError {
  return new CodedError('WINDLASS_CHART_UNUSABLE', `The chart of \`${name}\` ${reason}.`, { hint, cause })
}
