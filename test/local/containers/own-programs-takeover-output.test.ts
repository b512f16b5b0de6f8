import { execFileSync, spawnSync } from 'node:child_process'
import { basename } from 'node:path'
import { test } from 'vitest'
import { asUser, expectGoldenScreen } from '../../support/harness/golden-screen.ts'
import { Place } from '../../support/harness/place.ts'

const service =
  'image: "docker.io/library/node:24-bookworm-slim", init: true, command: sleep 600, healthcheck: { test: [CMD, "true"], interval: 1s }'
const file = (mode: string) => `
services:
  db: { ${service}, environment: { PASSWORD: "\${PASSWORD}" } }
  api: { ${service}, depends_on: [db], environment: { MODE: ${mode} }, volumes: ["./api.toml:/api.toml:ro"] }
`

test('the takeover of a compose project is reported as in its golden files, in few lines', async ({ skip }) => {
  if (spawnSync('docker', ['ps']).status !== 0) skip('Docker does not run here')
  if (spawnSync('docker-compose', ['version']).status !== 0) skip('docker-compose is not installed')
  await using place = await Place.make()
  const compose = (...words: string[]) => execFileSync('docker-compose', words, { cwd: place.directory, stdio: 'pipe' })
  const masked = (text: string) => text.replaceAll(basename(place.directory).toLowerCase(), 'shop')
  const expectOutput = async (name: string, command: string) => {
    const end = await place.run(command.split(' '), { environment: { ...asUser, WINDLASS_HOME: place.home } })
    await expectGoldenScreen(`compose/${name}`, { command, ...end }, masked)
  }
  place.write('compose.yaml', file('slow'))
  place.write('.env', 'PASSWORD=correct-horse-battery\n')
  place.write('api.toml', 'hats = 1\n')
  compose('up', '--detach', '--wait')
  using _ = { [Symbol.dispose]: () => void compose('down') }
  await expectOutput('01-takeover', 'up --detach --yes')

  place.write('compose.yaml', `# A comment is no edit that could be deployed.${file('slow')}`)
  await expectOutput('02-status', 'status')
  place.write('compose.yaml', file('fast'))
  place.write('api.toml', 'hats = 2\n')
  await expectOutput('03-status-after-edits', 'status')
})
