import { expect, test } from 'vitest'
import { droppedRoutes } from './object-warnings.ts'

function chart(version: number) {
  const body = { kind: 'Ingress', metadata: { labels: { version } } }
  return [
    { id: 'networking.k8s.io/v1/Ingress/shop', component: 'shop', phase: 'application', needs: [], digest: '', body },
  ] as const
}

test('a dropped Ingress gets a warning, and a new version of the chart none', () => {
  expect(droppedRoutes(chart(1), [])).toEqual([expect.stringContaining('no longer part')])
  expect(droppedRoutes(chart(1), chart(2))).toEqual([])
})
