import { test } from 'vitest'
import { followProductionGuide } from './runner/production-guide.ts'
import { followSystemGuide } from './runner/system-guide.ts'

test('the guide of the platform of 28 services works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followSystemGuide('docs/systems/lucid.md', 'See an alert')
})

test('its way to production works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followProductionGuide('docs/systems/lucid.md')
})
