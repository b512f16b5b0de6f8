import { describe, expect, test } from 'vitest'
import { installedChart, updatedChart } from './chart-hooks.ts'
import type { ChartObject, RenderedChart } from './chart-objects.ts'

const program = { containers: [{ name: 'main', image: 'store:1' }] }

function hook(kind: 'Job' | 'Pod', name: string, events: string): ChartObject {
  const spec = kind === 'Pod' ? program : { ttlSecondsAfterFinished: 60, template: { spec: program } }
  return { apiVersion: 'v1', kind, metadata: { name, annotations: { 'helm.sh/hook': events } }, spec }
}

function chart(version: string, ...hooks: ChartObject[]): RenderedChart {
  return { objects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'store' }, data: { version } }], hooks }
}

/** Names of the Jobs, without the hash at their end. */
function jobsOf(objects: readonly ChartObject[]): readonly string[] {
  return objects.flatMap(({ kind, metadata }) => (kind === 'Job' ? [metadata.name.replace(/-[0-9a-f]{8}$/, '')] : []))
}

describe('the hooks of a chart', () => {
  const hooks = [
    hook('Job', 'check', 'post-install,post-upgrade'),
    hook('Job', 'create', 'pre-install'),
    hook('Pod', 'migrate', 'pre-upgrade'),
  ]
  const deployed = installedChart(chart('1', ...hooks))
  const update = (rendered: RenderedChart, again = rendered) => updatedChart(rendered, again, deployed)

  test('are Jobs of the release that installs or upgrades it', () => {
    expect(jobsOf(deployed)).toEqual(['create', 'check'])
    expect(jobsOf(update(chart('2', ...hooks)))).toEqual(['migrate', 'check'])
  })

  test('do not run again while nothing changes', () => {
    expect(update(chart('1', ...hooks))).toBe(deployed)
  })

  test('run again under other names if the chart or one of them changes', () => {
    const names = deployed.map(({ metadata }) => metadata.name)
    for (const changed of [
      chart('2', ...hooks),
      chart('1', ...hooks.slice(1), hook('Pod', 'check', 'post-install,post-upgrade')),
    ])
      for (const { kind, metadata } of update(changed)) expect(names.includes(metadata.name)).toBe(kind === 'ConfigMap')
  })

  test('do not run again because their random values differ', () => {
    const random = (value: string) => chart('1', hook('Job', `create-${value}`, 'pre-install,pre-upgrade'))
    expect(update(random('a'), random('b'))).toBe(deployed)
  })

  test('are kept after they have finished, and a pod among them never restarts', () => {
    const [, migrate, check] = update(chart('2', ...hooks))
    expect(check?.['spec']).toEqual({ template: { spec: program } })
    expect(migrate?.['spec']).toMatchObject({
      backoffLimit: 0,
      template: { spec: { ...program, restartPolicy: 'Never' } },
    })
  })
})
