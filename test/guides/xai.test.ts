import { test } from 'vitest'
import { followProductionGuide } from './runner/production-guide.ts'
import { followSystemGuide } from './runner/system-guide.ts'

test('the guide of the highly available chain works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followSystemGuide('docs/systems/xai.md', 'See an alert')
})

test('its way to production works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followProductionGuide('docs/systems/xai.md')
})
