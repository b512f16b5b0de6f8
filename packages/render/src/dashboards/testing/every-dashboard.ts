import type { Stack } from '@windlass/stack/stack'
import { stackOf, testStacks } from '../../kubernetes/monitoring/testing/test-stacks.ts'
import { type RenderedDashboard, renderDashboards } from '../render-dashboards.ts'

export const namespace = 'demo-test'

/** A stack that has every dashboard. */
export const everything: Stack = {
  ...testStacks.chain,
  components: {
    ...testStacks.services.components,
    ...testStacks.detector.components,
    ...testStacks.chain.components,
    ...stackOf({ follower: { kind: 'detector', sources: [{ kind: 'node', component: 'node' }] } }).components,
  },
}

export const everyDashboard = renderDashboards(everything, namespace)

export function panelsOf({ dashboard }: RenderedDashboard) {
  return dashboard.panels.filter((panel) => panel.type !== 'row')
}

/** The queries for Prometheus, without those for Loki. */
export function queriesOf(rendered: RenderedDashboard): string[] {
  return panelsOf(rendered)
    .filter(({ type }) => type !== 'logs')
    .flatMap(({ targets }) => targets.map(({ expr }) => expr))
}

/**
 * One line per panel for review: `chain | Height | none | blockchain_chain_height{pod=~"$pod"}`. The matcher for the
 * selected namespace, which every query has, is omitted.
 */
export function describeDashboards(dashboards: readonly RenderedDashboard[]): string[] {
  return dashboards.flatMap((rendered) =>
    panelsOf(rendered).map(({ type, title, fieldConfig, targets }) => {
      const queries = targets.map(({ expr }) => expr.replaceAll(/namespace="\$namespace",?/g, ''))
      const shown = 'unit' in fieldConfig.defaults ? fieldConfig.defaults.unit : type
      return [rendered.topic, title, shown, ...queries].join(' | ')
    }),
  )
}
