import { test } from 'vitest'
import { followProductionGuide } from './runner/production-guide.ts'
import { followSystemGuide } from './runner/system-guide.ts'

test('the guide of anomaly detection on Kafka works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followSystemGuide('docs/systems/anomaly.md', 'Back up and restore')
})

test('its way to production works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followProductionGuide('docs/systems/anomaly.md')
})
