import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { forecastSeriesSchema } from '../packages/contract/src/stream-status.ts'
import { detectors } from '../packages/detect/src/analyse/detectors/detectors.ts'

test('each kind of alert has one row in the runbook of the detector', () => {
  const page = readFileSync(new URL('../docs/detector-alerts.md', import.meta.url), 'utf8')
  const rows = [...page.matchAll(/^\| `([a-z-]+)` \| [A-Z]/gm)].map(([, kind]) => kind)
  const kinds = [...detectors.map(({ name }) => name), ...forecastSeriesSchema.options]
  expect(rows.toSorted()).toEqual([...kinds, 'monitor', 'known-attacker', 'similar-attack'].sort())
})
