import { execFileSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { hostname, userInfo } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { asUser, expectGoldenScreen } from '../support/harness/golden-screen.ts'
import { Place } from '../support/harness/place.ts'

/* The files in golden-output show what a user reads in common situations. Read them after `--update` as a newcomer would. */

const server = `
console.log('listening')
require('node:http').createServer((_, response) => response.end()).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')
`

const crash = `
console.error('connect(database)\\n        ^\\nError: no database')
process.exit(1)
`

/** The service needs the job, so that their lines have one order. It has one gate, so that no two race to report a crash. */
const stackFile = (port: number, database = 'orders') => `name: shop
components:
  setup:
    kind: job
    run: [echo, tables created]
    files: []
  api:
    kind: service
    run: [node, server.cjs]
    directory: api
    needs: [setup]
    ports: { http: ${port} }
    env: { DATABASE: ${database} }
`

const mistakes = `name: shop
components:
  api:
    kind: service
    run: node server.cjs
    cwd: api
    depends_on: [db]
    envFile: .env
    env: { CACHE: $HOME/cache }
`

test('common situations on this machine are reported as in their golden files, in few lines', async () => {
  await using place = await Place.make()
  const environment = { ...asUser, WINDLASS_HOME: place.home }
  const masked = (text: string) =>
    text
      // Stored code runs in a copy on machines that allow no mounts.
      .replaceAll(/^.* runs a copy of your code.*\n/gm, '')
      .replaceAll(place.directory, '/shop')
      .replaceAll(`${userInfo().username} on ${hostname()}`, 'USER')
      .replaceAll(`:${place.ports.api}`, ':8090')
  const expectOutput = async (name: string, command: string, folder = '.') => {
    const end = await place.run(command.split(' '), { directory: join(place.directory, folder), environment })
    expect.soft(end.stdout + end.stderr).not.toMatch(/kubectl|\bpod/i)
    await expectGoldenScreen(`local/${name}`, { command, ...end }, masked)
  }
  const git = (...words: string[]) => {
    const settings = ['user.name=test', 'user.email=test@example.org', 'commit.gpgsign=false'].flatMap((one) => [
      '-c',
      one,
    ])
    execFileSync('git', [...settings, ...words], { cwd: place.directory, stdio: 'pipe' })
  }
  mkdirSync(join(place.directory, 'api'))
  place.write('api/server.cjs', server)
  place.write('windlass.yaml', mistakes)
  await expect.soft((await place.done(['--help'])).stdout).toMatchFileSnapshot('golden-output/help.txt')
  await expectOutput('01-mistakes-seen-from-a-subfolder', 'check', 'api')

  place.write('windlass.yaml', stackFile(place.ports.api))
  await expectOutput('02-first-start', 'up --detach')
  await expectOutput('03-nothing-to-do', 'deploy', 'api')
  await expectOutput('04-logs', 'logs --since 1h')
  await expectOutput('05-deploy-with-a-name', 'deploy api')

  place.write('api/server.cjs', `${server}// It sells hats.\n`)
  git('init')
  git('add', 'api', 'windlass.yaml')
  git('commit', '--message', 'Sell hats')
  await expectOutput('06-changed-file', 'deploy')
  place.write('windlass.yaml', `# A comment is no edit that could be deployed.\n${stackFile(place.ports.api)}`)
  await expectOutput('07-status', 'status')

  place.write('api/server.cjs', crash)
  await expectOutput('08-crash', 'deploy')
  await expectOutput('09-status-after-a-crash', 'status')
  const runbook = (await place.done(['explain', 'replica-not-ready'], { environment })).stdout
  expect(runbook).toContain('`windlass diagnose` names the cause')
  expect(runbook).not.toMatch(/kubectl|pod|ImagePull/i)
  expect((await place.done(['explain', 'container-restarting', '--verbose'], { environment })).stdout).toMatch(
    /kubectl.*`windlass explain container-memory-high`/s,
  )
  await expectOutput('10-history', 'history')

  git('checkout', 'api')
  place.write('windlass.yaml', stackFile(place.ports.api, 'archive'))
  await expectOutput('11-restart-after-an-edit', 'restart api setup')
  place.write('api/server.cjs', server)
  place.write('api/README.md', 'It sells hats.\n')
  await expectOutput('12-rollback', 'rollback')
  await expectOutput('13-stop', 'stop api')
  await expectOutput('14-down', 'down --yes')
  await expectOutput('15-status-when-stopped', 'status')
  await expectOutput('16-restart-when-stopped', 'restart')
  place.write('windlass.yaml', stackFile(place.ports.api).replace('[echo, tables created]', '[sh, -c, exit 1]'))
  await expectOutput('17-failed-start-after-down', 'up --detach')
  await expectOutput('18-status-after-a-failed-start', 'status')
})
