import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

const api = `import { createServer } from 'node:http'
createServer((_, reply) => reply.end('{}')).listen(Number(process.env.WINDLASS_HTTP_PORT), '127.0.0.1')
`
/** Prints its first argument, and exits with the second one as its code. */
const says = `console.log(process.argv[2])
process.exitCode = Number(process.argv[3])
`

describe('jobs of a release on this machine', () => {
  let place: Place

  /** An API with a data migration before its start and a smoke test after it. */
  const stackOf = (options: { readonly version: string; readonly migration?: 'good' | 'bad' }): string => {
    const { version, migration = 'good' } = options
    const job = { kind: 'job', image: './says.mjs', retries: 0 }
    const components = {
      api: {
        kind: 'service',
        image: './api.mjs',
        ports: { http: place.ports.api },
        probes: { ready: { port: 'http', path: '/' } },
        env: { VERSION: version },
      },
      migrate: {
        ...job,
        args: [`migrated to ${version}`, migration === 'good' ? '0' : '5'],
        before: ['api'],
        migrates: true,
      },
      smoke: { ...job, args: ['the api answers', '0'], after: ['api'] },
    }
    place.write('jobs.json', JSON.stringify({ name: 'jobs', components, environments: { local: { target: 'local' } } }))
    return 'jobs.json'
  }

  beforeAll(async () => {
    place = await Place.make()
    place.write('api.mjs', api)
    place.write('says.mjs', says)
  })

  afterAll(() => place[Symbol.asyncDispose]())

  test('run once, in order with the components before and after them', async () => {
    const { stderr } = await place.done(['deploy', stackOf({ version: '1' })])
    const applied = [...stderr.matchAll(/^ {2}(\w+) +(?:started|done) in /gm)].map(([, component]) => component)
    expect(applied).toEqual(['migrate', 'api', 'smoke'])
    expect((await place.done(['health'])).stdout).toContain('healthy: release 1 (local) is deployed')
    expect((await place.done(['logs', 'migrate'])).stdout).toMatch(/^migrate-0 \| \S+ migrated to 1\n$/)
    expect((await place.done(['deploy', 'jobs.json'])).stdout).toContain('nothing to do')
  })

  test('run again before each change of the components that wait for them', async () => {
    await place.done(['deploy', stackOf({ version: '2' })])
    expect((await place.done(['logs', 'migrate'])).stdout).toMatch(/^migrate-0 \| \S+ migrated to 2$/m)
    await place.done(['health'])
  })

  test('that fail stop the release with their last lines, and the previous release stays', async () => {
    const { exitCode, stdout } = await place.run(['deploy', stackOf({ version: '3', migration: 'bad' })])
    expect(exitCode, stdout).toBe(3)
    // It has no retries.
    expect(stdout).toContain('Release 3 failed: migrate-0 failed: it exited with code 5.\n  migrated to 3\n')
    expect(stdout).toMatch(
      /The programs of release 2 run again.*migrate ran in release \d+, and any changes that it made stay/s,
    )
    expect((await place.done(['health'])).stdout).toContain('healthy: release 2 (local) is deployed')
  })

  test('--verbose keeps the lines of a failure, and adds the steps and the whole report', async () => {
    const deploy = async (...flags: string[]) => {
      const { stdout, stderr } = await place.run(['deploy', 'jobs.json', ...flags])
      return `${stderr}${stdout}`.replaceAll(/\d+/g, 'N').split('\n')
    }
    const usual = await deploy()
    const verbose = await deploy('--verbose')
    expect(verbose).toEqual(expect.arrayContaining(usual))
    expect(verbose.filter((line) => !usual.includes(line)).join('\n')).toMatch(
      /migrate: FAILED.*^release N failed and was rolled back$.*"migrate must complete".*^evidence: /ms,
    )
  })

  test('--verbose names an error after which the command goes on', async () => {
    const record = 'home/records/release-000002.json'
    const intact = place.read(record)
    using _ = { [Symbol.dispose]: () => place.write(record, intact) }
    place.write(record, 'damaged')
    expect((await place.run(['status'])).stderr).toBe('')
    expect((await place.run(['status', '--verbose'])).stderr).toMatch(/^ignored: /m)
  })
})
