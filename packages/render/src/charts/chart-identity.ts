import type { ComponentOf } from '@windlass/stack/component'
import { nameIn, originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'

/* A chart is known by its release name, as Helm knows it. The name of its component may change without a new installation. */

function chartsOf({ components }: Stack): readonly (readonly [string, ComponentOf<'chart'>])[] {
  return Object.entries(components).flatMap(([name, one]) => (one.kind === 'chart' ? [[name, one] as const] : []))
}

export function releaseNameOf(stack: Stack, name: string, chart: ComponentOf<'chart'>): string {
  return chart.releaseName ?? `${stack.name}-${originalNameOf(stack, name)}`
}

/** The name of the component in `former` that a chart continues; `undefined` for a new installation. */
export function continuedChart(stack: Stack, name: string, former: Stack): string | undefined {
  const chart = stack.components[name]
  if (chart?.kind !== 'chart') return undefined
  const releaseName = releaseNameOf(stack, name, chart)
  const same = chartsOf(former).filter(([other, one]) => releaseNameOf(former, other, one) === releaseName)
  const named = nameIn(former, stack, name) ?? name
  // Different charts may share a release name.
  const [found] =
    same.find(([other]) => other === named) ??
    same.find(([other, one]) => one.chart === chart.chart || stack.components[other] === undefined) ??
    []
  return found ?? (former.components[named]?.kind === 'chart' ? named : undefined)
}

/** Gives renamed charts their `formerName`, so that the labels of their pods stay and nothing restarts. */
export function withFormerChartNames(stack: Stack, former: Stack | undefined): Stack {
  if (former === undefined) return stack
  const components = { ...stack.components }
  for (const [name, chart] of chartsOf(stack)) {
    const continued = continuedChart(stack, name, former)
    if (chart.formerName !== undefined || continued === undefined) continue
    const formerName = originalNameOf(former, continued)
    const isTaken = formerName in components || nameIn({ components }, former, continued) !== undefined
    if (!isTaken) components[name] = { ...chart, formerName }
  }
  return { ...stack, components }
}
