import { expect, test } from 'vitest'
import { withCurrentCare } from './desired-care.ts'

const ofNode = { WINDLASS_ORDINAL: '0', WINDLASS_ADDRESS: '' }

test.each([
  ['an Ethereum node', 'bash', ofNode, undefined, true],
  ['a validator', 'sh', { WINDLASS_DOPPELGANGER_WORDS: 'Doppelganger' }, undefined, true],
  ['another script', 'bash', { WINDLASS_ORDINAL: '0' }, undefined, undefined],
  ['a script whose desired state says no', 'bash', ofNode, false, false],
])('whether %s passes its stop signal on', (_, entry, environment, stored, expected) => {
  const { care } = withCurrentCare({ launch: { entry, environment }, care: { passesSignal: stored } })
  expect(care.passesSignal).toBe(expected)
})
