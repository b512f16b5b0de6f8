import { isDeepStrictEqual } from 'node:util'
import { nameLimit } from '@windlass/stack/name-limit'
import { digestOf } from '@windlass/target/canonical-json'
import { type ChartObject, hookEventsOf, type RenderedChart, withFormerValues } from './chart-objects.ts'

/** The objects of the first release of a chart, with the Jobs of its hooks. */
export function installedChart({ objects, hooks }: RenderedChart): readonly ChartObject[] {
  return [...objects, ...hookJobs(hooks, objects, 'install')]
}

/** The objects of a further release: the `deployed` ones if nothing has changed, so that no hook runs again. */
export function updatedChart(
  rendered: RenderedChart,
  again: RenderedChart,
  deployed: readonly ChartObject[],
): readonly ChartObject[] {
  const { hooks } = rendered
  const isHookJob = (object: ChartObject) => object.kind === 'Job' && hookEventsOf(object).length > 0
  const former = deployed.filter((object) => !isHookJob(object))
  const objects = withFormerValues(rendered.objects, again.objects, former)
  const upgrade = hookJobs(hooks, objects, 'upgrade')
  const formerJobs = namesOf(deployed.filter(isHookJob))
  const haveRun =
    formerJobs.length === 0 ||
    !isDeepStrictEqual(hooks, again.hooks) ||
    [upgrade, hookJobs(hooks, objects, 'install')].some((jobs) => isDeepStrictEqual(namesOf(jobs), formerJobs))
  return haveRun && isDeepStrictEqual(objects, former) ? deployed : [...objects, ...upgrade]
}

/** Whether an object is the Job of a hook that runs in an installation. */
export function isInstallHook(object: ChartObject): boolean {
  return object.kind === 'Job' && hookEventsOf(object).some((event) => event.endsWith('-install'))
}

function namesOf(objects: readonly ChartObject[]): readonly string[] {
  return objects.map(({ metadata }) => metadata.name)
}

const stages = ['pre', 'post'] as const
type Stage = (typeof stages)[number]

/**
 * The programs that Helm would run before and after it installs or upgrades the `objects` of a chart, as Jobs of the
 * release. Their names end with a hash of the objects, so they run again when the chart changes.
 */
function hookJobs(
  hooks: readonly ChartObject[],
  objects: readonly ChartObject[],
  during: 'install' | 'upgrade',
): readonly ChartObject[] {
  return stages.flatMap((stage) =>
    hooks
      .filter((hook) => hookEventsOf(hook).includes(`${stage}-${during}`))
      .map((hook) => hookJob(hook, stage, objects)),
  )
}

function hookJob(hook: ChartObject, stage: Stage, objects: readonly ChartObject[]): ChartObject {
  const { metadata } = hook
  const events = hookEventsOf(hook).filter((event) => event.startsWith(stage))
  const hash = digestOf([stage, hook, objects]).slice(0, 8)
  const name = `${metadata.name.slice(0, nameLimit('Job') - hash.length - 1)}-${hash}`
  const annotations = { ...metadata.annotations, 'helm.sh/hook': events.join(',') }
  return { apiVersion: 'batch/v1', kind: 'Job', metadata: { ...metadata, name, annotations }, spec: jobSpecOf(hook) }
}

/** A Job that its controller deletes would be found missing, and run again. */
function jobSpecOf({ kind, metadata, spec }: ChartObject): object {
  if (kind === 'Job') return { ...(spec as object), ttlSecondsAfterFinished: undefined }
  const { labels, annotations } = metadata
  const template = { metadata: { labels, annotations }, spec: { restartPolicy: 'Never', ...(spec as object) } }
  return { backoffLimit: 0, template }
}
