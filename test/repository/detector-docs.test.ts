import { readFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { detectors } from '../../packages/detect/src/analyse/detectors/detectors.ts'
import { Pipeline } from '../../packages/detect/src/analyse/pipeline.ts'
import { State } from '../../packages/detect/src/store/state.ts'
import { alertKinds } from '../../packages/interfaces/src/alerts/alert-choice.ts'
import { forecastSeriesSchema } from '../../packages/interfaces/src/stream-status.ts'

test('each kind of alert has one row in the runbook of the detector', () => {
  const page = readFileSync(new URL('../../docs/detector/alerts.md', import.meta.url), 'utf8')
  const rows = [...page.matchAll(/^\| `([a-z-]+)` \| [A-Z]/gm)].map(([, kind]) => kind)
  const kinds = [...detectors.map(({ name }) => name), ...forecastSeriesSchema.options]
  expect(rows.toSorted()).toEqual([...kinds, 'monitor', 'known-attacker', 'similar-attack', 'unusual-outflow'].sort())
  expect(alertKinds.toSorted(), 'receivers can choose each').toEqual([...rows, 'model'].sort())
})

test('the manual has the size of the history, by default and with ten times the accounts', () => {
  const region = vi.spyOn(State.prototype, 'region')
  const [usualMiB, largeMiB] = [undefined, 1_310_720].map((accounts) => {
    region.mockClear()
    new Pipeline({ alertsPerDay: 50, models: [], accounts })
    const numbers = region.mock.calls.reduce((sum, [, length]) => sum + length, 0)
    return Math.round((numbers * Float64Array.BYTES_PER_ELEMENT) / 2 ** 20)
  })
  region.mockRestore()
  const page = readFileSync(new URL('../../docs/reference/detector-service.md', import.meta.url), 'utf8').replaceAll(
    /\s+/g,
    ' ',
  )
  expect(/arrays take \d+ MiB, or \d+ MiB/.exec(page)?.[0]).toBe(`arrays take ${usualMiB} MiB, or ${largeMiB} MiB`)
})
