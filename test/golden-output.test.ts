import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Place } from './harness/place.ts'

/* The files in golden-output show what a user reads in ten common situations. Read them after `--update` as a newcomer would. */

const server = `
if (process.env.DATABASE === 'none') {
  console.error('connect(database)\\n        ^\\nError: no database')
  process.exit(1)
}
console.log('listening')
require('node:http').createServer((_, response) => response.end()).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')
`

/** The service needs the job, so that their lines have one order. It has one gate, so that no two race to report a crash. */
const stackFile = (port: number, database: string) => `name: shop
components:
  setup:
    kind: job
    run: [echo, tables created]
    files: []
  api:
    kind: service
    run: [node, api/server.cjs]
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

/** Replaces what depends on the machine and its load: places, times, the widths of columns, and the lines about waiting. */
function stable(output: string, place: Place): string {
  return output
    .replaceAll(/^\w+ +\S+: (waiting|still waiting|unknown)\b.*\n/gm, '')
    .replaceAll(place.directory, '/shop')
    .replaceAll(/ by .+? \(process \d+\)/g, ' by USER')
    .replaceAll(`:${place.ports.api}`, ':8090')
    .replaceAll(/(\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\d\.\d{3}Z?/g, 'TIME')
    .replaceAll(/\b[\d.]+ (ms|s|min)( \d+ s)?\b/g, 'DURATION')
    .replaceAll(/(DURATION|TOOK|WHEN) {2,}/g, '$1  ')
}

test('the output of ten common situations is as in its golden file', async () => {
  await using place = await Place.make()
  const expectOutput = async (name: string, command: string, folder = '.') => {
    const { stdout, stderr, exitCode } = await place.run(command.split(' '), {
      directory: join(place.directory, folder),
    })
    const streams = `[stderr]\n${stable(stderr, place)}\n[stdout]\n${stable(stdout, place)}`
    await expect
      .soft(`$ windlass ${command}\n\n${streams}\n[exit code ${exitCode}]\n`)
      .toMatchFileSnapshot(`golden-output/${name}.txt`)
  }
  mkdirSync(join(place.directory, 'api'))
  place.write('api/server.cjs', server)
  place.write('windlass.yaml', mistakes)
  await expectOutput('01-mistakes-seen-from-a-subfolder', 'check', 'api')

  place.write('windlass.yaml', stackFile(place.ports.api, 'orders'))
  await expectOutput('02-first-start', 'up --detach')
  await expectOutput('03-nothing-to-do', 'deploy', 'api')
  await expectOutput('04-logs', 'logs --since 1h')

  place.write('page.js', '// The service does not use this file.\n')
  await expectOutput('05-changed-file', 'deploy')

  place.write('windlass.yaml', stackFile(place.ports.api, 'none'))
  await expectOutput('06-crash', 'deploy')
  expect((await place.done(['explain', 'container-restarting'])).stdout).toContain(
    '`windlass explain container-memory-high`',
  )

  place.write('windlass.yaml', stackFile(place.ports.api, 'archive'))
  await expectOutput('07-changed-setting', 'deploy')
  await expectOutput('08-rollback', 'rollback')
  await expectOutput('09-history', 'history')
  await expectOutput('10-down', 'down --yes')
})
