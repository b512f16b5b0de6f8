import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { followProductionGuide } from './runner/production-guide.ts'
import type { Reader } from './runner/reader.ts'
import { followSystemGuide } from './runner/system-guide.ts'

/** The guide breaks `auth`. Of these two, one is on the path of the checks, and no check reaches the other. */
async function breakOtherServices(reader: Reader): Promise<void> {
  const file = join(reader.directory, 'windlass.yaml')
  const working = readFileSync(file, 'utf8')
  const entry = '        entry: { host: lucid.test.example.com'
  for (const service of ['session-api', 'tron-wallet-manager']) {
    writeFileSync(file, working.replace(entry, `        ${service}: { env: { BROKEN: "1" } }\n${entry}`))
    expect(await reader.run(`windlass deploy --env test --component ${service}`, 3)).toContain('this version is broken')
  }
  writeFileSync(file, working)
}

test('the guide of the platform of 28 services works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followSystemGuide('docs/systems/lucid.md', 'See an alert', breakOtherServices)
})

test('its way to production works as written', async ({ skip }) => {
  skip(process.env['KUBECONFIG'] === undefined, 'KUBECONFIG names no cluster')
  await followProductionGuide('docs/systems/lucid.md')
})
