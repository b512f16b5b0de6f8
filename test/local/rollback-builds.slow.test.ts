import { expect, test } from 'vitest'
import { Place } from '../support/harness/place.ts'

/** Serves the page that the build has written, and crashes on the page of another version if that is marked as strict. */
const server = `const page = fs.readFileSync(process.env.PAGE, 'utf8')
if (page === 'bad' || (page.startsWith('strict') && page !== process.env.VERSION)) throw Error(page)
http.createServer((_, reply) => reply.end(page)).listen(process.env.WINDLASS_HTTP_PORT)`

function site(place: Place) {
  const write = (version: string, more: { build?: object; web?: object; db?: object } = {}) => {
    const shared = { files: [], env: { VERSION: version, PAGE: `${place.directory}/page.log` } }
    const build = { kind: 'job', run: ['sh', '-c', 'printf %s "$VERSION" >"$PAGE"'], before: ['web'] }
    const web = { kind: 'service', run: [process.execPath, '-e', server], ports: { http: place.ports.api } }
    const components = {
      db: more.db && { ...more.db, ports: { sql: place.ports.rpc } },
      build: { ...shared, ...build, ...more.build },
      web: { ...shared, ...web, ...more.web },
    }
    place.write('windlass.yaml', JSON.stringify({ name: 'page', components }))
  }
  const windlass = async (...words: string[]) => {
    const { exitCode, stdout, stderr } = await place.run(words)
    return `${exitCode} ${stderr}${stdout}`
  }
  const deploy = (...described: Parameters<typeof write>) => {
    write(...described)
    return windlass('deploy')
  }
  const page = async () =>
    (await fetch(`http://127.0.0.1:${place.ports.api}/`, { headers: { connection: 'close' } })).text()
  return { write, windlass, deploy, page }
}

test('a rollback says that it skips a job with `before`, and runs it once the file has `migrates: false`', async () => {
  await using place = await Place.make()
  const { write, windlass, deploy, page } = site(place)
  await deploy('one')
  expect.soft(await windlass('plan')).toMatch(/a rollback will skip it.*migrates: false.*migrates: true/)
  await deploy('two')
  expect
    .soft(await windlass('rollback'))
    .toMatch(/^0 .*a rollback to release 1 that skipped build.*not verified: web may serve other build output/s)
  expect(await page()).toBe('two')

  await deploy('three')
  write('three', { build: { migrates: false } })
  const output = await windlass('rollback', '1')
  expect.soft(output).toMatch(/^0 .*a rollback to release 1,/s)
  expect.soft(output).not.toMatch(/skip|any changes|not verified/)
  expect(await page()).toBe('one')

  const failed = await deploy('bad', { build: { migrates: false } })
  expect([failed, await page()]).toEqual([expect.stringMatching(/^3 /), 'one'])
  expect(failed).not.toMatch(/skip|does not start without/)
})

test.each([
  ['said `migrates: true`', { migrates: true }],
  ['has another command', { args: ['other'] }],
])('`migrates: false` does not apply to a stored job that %s', async (_, build) => {
  await using place = await Place.make()
  const { windlass, deploy } = site(place)
  await deploy('one', { build })
  await deploy('two', { build: { migrates: false } })
  expect(await windlass('rollback', '--dry-run')).toContain('build is put back without running again')
})

test('a rollback runs the skipped job if the old version does not start without it', async () => {
  await using place = await Place.make()
  const { windlass, deploy, page } = site(place)
  await deploy('one')
  expect(await deploy('bad')).toMatch(/^3 .*does not start without build/s)
  expect(await page()).toBe('one')

  await deploy('strict two')
  expect(await windlass('rollback')).toMatch(/^0 .*does not start without build.*a rollback to release 1,/s)
  expect(await page()).toBe('one')
})

const db = {
  kind: 'database',
  run: [process.execPath, '-e', 'net.createServer().listen(process.env.WINDLASS_SQL_PORT)'],
  files: [],
}
const writing = `fs.writeFileSync(process.env.WINDLASS_DATA_DIR + '/rows', 'x'); ${server}`

test.each([
  ['needs a database', { db, web: { needs: ['db'] } }],
  ['has written data', { web: { run: [process.execPath, '-e', writing] } }],
])('a rollback never runs the skipped job of a service that %s', async (_, more) => {
  await using place = await Place.make()
  const { deploy } = site(place)
  expect(await deploy('one', more)).toMatch(/^0 /)
  expect(await deploy('bad', more)).toMatch(/^5 /)
  expect(place.read('page.log')).toBe('bad')
})

test.each(['rollback', 'deploy'])(
  'after a failed rollback, %s runs the skipped job once it has `migrates: false`',
  async (command) => {
    await using place = await Place.make()
    const { write, windlass, deploy, page } = site(place)
    const more = { db, web: { needs: ['db'] } }
    await deploy('one', more)
    expect(await deploy('bad', more)).toMatch(
      /^5 .*job build changes no data, give it `migrates: false`, .*rollback 1/s,
    )

    const corrected = { ...more, build: { migrates: false } }
    write(command === 'deploy' ? 'one' : 'bad', corrected)
    expect(await windlass(command, '--yes', '--timeout', '5m')).toMatch(/^0 .*build runs now/s)
    expect(await page()).toBe('one')
    expect(await deploy('one', corrected)).not.toContain('build runs now')
  },
)
