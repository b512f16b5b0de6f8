import { readFileSync } from 'node:fs'
import { expect, test, vi } from 'vitest'
import { detectors } from '../../packages/detect/src/analyse/detectors/detectors.ts'
import { ruleNumbers } from '../../packages/detect/src/analyse/detectors/rule-numbers.ts'
import { Pipeline } from '../../packages/detect/src/analyse/pipeline.ts'
import { precedence } from '../../packages/detect/src/analyse/precedence.ts'
import { State } from '../../packages/detect/src/store/state.ts'
import { alertKinds } from '../../packages/interfaces/src/alerts/alert-choice.ts'
import { forecastSeriesSchema } from '../../packages/interfaces/src/stream-status.ts'

test('each kind of alert has one row in the runbook of the detector', () => {
  const page = readFileSync(new URL('../../docs/detector/alerts.md', import.meta.url), 'utf8')
  const rows = [...page.matchAll(/^\| `([a-z-]+)` \| [A-Z]/gm)].map(([, kind]) => kind)
  const kinds = [...detectors.map(({ name }) => name), ...forecastSeriesSchema.options]
  const ofOwn = ['unusual-outflow', 'large-approval', 'unannounced']
  expect(rows.toSorted()).toEqual([...kinds, ...ofOwn, 'monitor', 'known-attacker', 'similar-attack'].sort())
  expect(alertKinds.toSorted(), 'receivers can choose each').toEqual([...rows, 'model'].sort())
})

test('the manual has the table of which rule wins, in its order', () => {
  const page = readFileSync(new URL('../../docs/reference/detector.md', import.meta.url), 'utf8')
  const outcomes = { raise: 'raises an alert', withhold: 'raises none', compete: 'competes for the budget' }
  const rows = [...page.matchAll(/^\| \d \| (.+?) \| (.+?) \|/gm)].map(([, when, outcome]) => [when, outcome])
  expect(rows).toEqual(precedence.map(({ when, outcome }) => [when, outcomes[outcome]]))
})

test('each rule keeps the number under which 0.6.0 stored it, and no number is used twice', () => {
  const released =
    `address-poisoning drained-wallet token-drain sweeper dusting fan-out mixer-deposit wash-trading sandwich
    flash-loan poisoned-payment mixer-withdrawal drained-contract contract-takeover collector excess-mint excess-fee model
    block-time volume fees known-attacker similar-attack`.split(/\s+/)
  expect(ruleNumbers).toMatchObject(Object.fromEntries(released.map((name, number) => [name, number])))
  const numbers = Object.values(ruleNumbers)
  expect(new Set(numbers).size).toBe(numbers.length)
  expect(Math.max(...numbers)).toBeLessThan(32)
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
