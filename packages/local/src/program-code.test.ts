import { createHash } from 'node:crypto'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { digestOf } from '@windlass/target/canonical-json'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { describe, expect, test } from 'vitest'
import { killProcesses } from '../testing/kill-processes.ts'
import { type LocalPlace, makeLocalPlace, processesOf } from '../testing/local-place.ts'
import { pruneEarlierCopies } from './conversions/code-copies.ts'
import { unverifiedFiles } from './in-place/unverified-files.ts'
import { recordFormerRoot } from './state/moves.ts'

type Files = Readonly<Record<string, string>>

const serve = (answer: string) =>
  `require('node:http').createServer(({ url }, reply) => reply.end(String(${answer}))).listen(process.env.PORT)\n`
const node = process.execPath

/** A directory of the user with one program, deployed as a command does it. */
async function makeProject(files: Files, [program = '', ...words]: readonly string[], set: Partial<ProcessSet> = {}) {
  const place: LocalPlace = await makeLocalPlace({ environment: { PATH: `${dirname(node)}:/usr/bin:/bin` } })
  const root = join(fs.realpathSync(place.home.root), 'project')
  const write = (changed: Files) => {
    for (const [name, text] of Object.entries(changed)) {
      const path = join(root, name)
      fs.mkdirSync(dirname(path), { recursive: true })
      if (text.startsWith('-> ')) fs.symlinkSync(text.slice(3), path)
      else fs.writeFileSync(path, text, { mode: name.endsWith('.sh') ? 0o755 : 0o644 })
    }
  }
  write(files)
  const port = await freePort()
  const replicas = [{ name: 'api-0', ordinal: 0, ports: { http: port }, environment: { PORT: String(port) } }]
  const directory = join(root, set.directory ?? '')
  const body = processSetSchema.parse({
    kind: 'processes',
    program,
    arguments: words,
    probes: {},
    replicas,
    ...set,
    directory,
  })
  const rendered: Resource = {
    id: 'processes/api',
    component: 'api',
    phase: 'core',
    needs: [],
    digest: digestOf(body),
    body,
  }
  const prepare = async (services = ['api']) => {
    const code = { services, excluded: [join(root, 'secret.txt')] }
    return (await place.target.prepare({ resources: [rendered], workloads: [] }, { missing: 'refuse', code }))
      .resources[0] as Resource
  }
  return {
    ...place,
    root,
    rendered,
    write,
    prepare,
    read: (name: string) => fs.readFileSync(join(root, name), 'utf8'),
    ask: (path = '/') => place.suite.get(rendered, 0, path),
    plan: async (resource: Resource) => place.target.observe({ wanted: [resource], signal: place.suite.signal() }),
    async deploy() {
      const resource = await prepare()
      await place.suite.run(resource)
      return resource
    },
  }
}

const layouts: Readonly<Record<string, readonly [Files, readonly string[], changed: string, Partial<ProcessSet>?]>> = {
  'the main file of a package': [{ 'index.js': serve("'v1'") }, [node, '.'], 'index.js'],
  'a command of a shell': [{ 's.js': serve("'v1'") }, ['sh', '-c', 'exec node s.js'], 's.js'],
  'a script': [{ 'start.sh': '#!/bin/sh\nnode s.js\n', 's.js': serve("'v1'") }, ['./start.sh'], 's.js'],
  'a JSON file': [{ 's.js': serve("require('./v.json')"), 'v.json': '"v1"' }, [node, 's.js'], 'v.json'],
  'an ignored file of variables': [
    { 's.js': serve('process.env.V'), '.env': 'V=v1', '.gitignore': '.env' },
    [node, '--env-file=.env', 's.js'],
    '.env',
  ],
  'ignored output that a script of package.json starts': [
    {
      'package.json': '{"scripts":{"start":"node dist/s.js"}}',
      'dist/s.js': serve("require('./v.js')"),
      'dist/v.js': "module.exports = 'v1'",
      '.gitignore': 'dist/',
    },
    [node, '--run', 'start'],
    'dist/v.js',
  ],
  'a package of a workspace': [
    {
      'api/package.json': '{"dependencies":{"lib":"*"}}',
      'api/s.js': serve("require('lib')"),
      'lib/index.js': "module.exports = 'v1'",
      'node_modules/lib': '-> ../lib',
    },
    [node, 's.js'],
    'lib/index.js',
    { directory: 'api' },
  ],
  'a directory behind a link': [
    {
      'api/s.js': serve("require(process.cwd() + '/shared/v.js')"),
      'api/shared': '-> ../shared',
      'shared/v.js': "module.exports = 'v1'",
    },
    [node, 's.js'],
    'shared/v.js',
    { directory: 'api' },
  ],
  'a file beside the directory': [
    { 'api/s.js': serve("require('../v.js')"), 'v.js': "module.exports = 'v1'" },
    [node, 's.js'],
    'v.js',
    { directory: 'api' },
  ],
}

test.each(Object.entries(layouts))(
  '%s is deployed when it changes, and comes back',
  async (_, [files, command, changed, set]) => {
    await using project = await makeProject(files, command, set)
    const first = await project.deploy()
    const edited = project.read(changed).replace('v1', 'v2')
    project.write({ [changed]: edited })
    const { fileChanges } = await project.plan(await project.prepare())
    expect(fileChanges?.['processes/api']?.map(({ path }) => path.replace('../', ''))).toEqual([`file ${changed}`])
    await project.deploy()
    expect(await project.ask()).toBe('v2')
    await project.suite.run(first)
    expect([await project.ask(), project.read(changed)]).toEqual(['v1', edited])
  },
)

test('a rollback names the files that it leaves, and a deploy names the code that returns', async () => {
  await using project = await makeProject({ 's.js': serve("'v1'"), 'rates.csv': '1' }, [node, 's.js'])
  const first = await project.deploy()
  expect(await unverifiedFiles(project.home.root, { rollbackSinceMs: 0 })).toEqual([])
  // A table that changes while a program writes would count as its data.
  await project.target.remove({ id: first.id, volumes: 'keep', signal: project.suite.signal() })
  project.write({ 's.js': serve("'v2'"), 'rates.csv': '2' })
  const second = await project.deploy()
  await project.target.records.write({ name: 'release-000002', value: second, signal: project.suite.signal() })
  await project.suite.run(first)
  expect(await unverifiedFiles(project.home.root, { rollbackSinceMs: 0 })).toMatchObject([
    { what: expect.stringMatching(/now: rates.csv$/), kind: 'kept-files' },
  ])
  expect((await project.plan(await project.prepare())).advice).toEqual([expect.stringContaining('was rolled back')])
})

test('a rollback warns of a page that it leaves, because the page changed while the program wrote files', async () => {
  await using project = await makeProject({ 's.js': serve("'v1'"), 'index.html': '1' }, [node, 's.js'])
  const first = await project.deploy()
  project.write({ 's.js': serve("require('node:fs').writeFileSync('index.html', 'x'.repeat(9000))") })
  await project.deploy()
  await project.ask()
  expect((await project.plan(first)).advice).toEqual([expect.stringContaining('nor rolled back: index.html')])
})

describe('what is not code', () => {
  const files = { 's.js': serve('1'), '.gitignore': 'tmp/\n' }

  test.each(['tmp/a.js', 'node_modules/.cache/a.js', 'secret.txt', 'shop.db', 'out.log'])('%s', async (name) => {
    await using project = await makeProject(files, [node, 's.js', 'shop.db', 'secret.txt'])
    const before = await project.prepare()
    project.write({ [name]: 'changed' })
    expect((await project.prepare()).digest).toBe(before.digest)
  })

  test('other files beside a job, unless `files` names them', async () => {
    for (const [set, isChanged] of [
      [{}, false],
      [{ files: ['*.sol'] }, true],
    ] as const) {
      await using project = await makeProject(files, [node, 's.js'], set as Partial<ProcessSet>)
      const before = await project.prepare([])
      await project.suite.run(before)
      project.write({ 'Token.sol': 'contract' })
      expect((await project.prepare([])).digest !== before.digest).toBe(isChanged)
      expect(project.target.remarks().join().includes('Token.sol')).toBe(!isChanged)
    }
  })

  test('a directory beyond the limit, with a warning', async () => {
    await using project = await makeProject(files, [node, 's.js'])
    for (let index = 0; index < 40; index++) {
      project.write({ [`assets/${index}.bin`]: '' })
      fs.truncateSync(join(project.root, `assets/${index}.bin`), 15 * 2 ** 20)
    }
    expect((await project.plan(await project.prepare())).advice).toEqual([expect.stringContaining('512 MiB')])
  })
})

test('a setting that the user edits while the program writes its log stays code', async () => {
  const logs = serve("require('node:fs').appendFileSync('access.log', 'x'.repeat(9000))")
  await using project = await makeProject({ 's.js': logs, 'config.json': '1', '.gitignore': '*.log' }, [node, 's.js'])
  const first = await project.deploy()
  await project.ask()
  project.write({ 'config.json': '2' })
  await project.ask()
  expect((await project.prepare()).digest).not.toBe(first.digest)
})

test('an empty marker that comes or goes restarts nothing, and counts as code once it has content', async () => {
  await using project = await makeProject({ 's.js': serve('1'), 'old.lock': '' }, [node, 's.js'])
  const first = await project.deploy()
  // Without a running program, no write can be attributed to it by chance.
  await project.target.remove({ id: first.id, volumes: 'keep', signal: project.suite.signal() })
  project.write({ heartbeat: '' })
  fs.rmSync(join(project.root, 'old.lock'))
  expect((await project.prepare()).digest).toBe(first.digest)
  expect(project.target.remarks()).toEqual([expect.stringMatching(/heartbeat, old.lock.*windlass restart api/)])
  project.write({ heartbeat: 'text' })
  expect((await project.prepare()).digest).not.toBe(first.digest)
})

test.each([
  ['is source code', '__init__.py', {}],
  ['had content', 'blocklist', {}],
  ['the command names', 'flag', {}],
  ['`files` matches', 'flags/maintenance', { files: ['s.js', 'flags/*'] }],
])('an empty file that %s is deployed', async (_, name, set) => {
  await using project = await makeProject({ 's.js': serve('1'), blocklist: 'a' }, [node, 's.js', 'flag'], set)
  const first = await project.deploy()
  await project.target.remove({ id: first.id, volumes: 'keep', signal: project.suite.signal() })
  project.write({ [name]: '' })
  expect((await project.prepare()).digest).not.toBe(first.digest)
})

test('an upload that looks like code is data among other uploads', async () => {
  const uploads = serve("require('node:fs').writeFileSync('uploads' + url, 'text')")
  await using project = await makeProject({ 's.js': `require('node:fs').mkdirSync('uploads')\n${uploads}` }, [
    node,
    's.js',
  ])
  const first = await project.deploy()
  await project.ask('/a.txt')
  await project.prepare()
  await project.ask('/b.js')
  expect((await project.prepare()).digest).toBe(first.digest)
})

test('an upgrade of installed packages is announced as one that a rollback cannot undo', async () => {
  const installed = (version: string) => ({ 'node_modules/lib/package.json': JSON.stringify({ version }) })
  await using project = await makeProject({ 's.js': serve('1'), ...installed('1.0.0') }, [node, 's.js'])
  await project.deploy()
  project.write(installed('2.0.0'))
  expect((await project.plan(await project.prepare())).advice).toEqual([expect.stringContaining('installed packages')])
})

describe('after a rollback', () => {
  /** Runs the code in the path of a request. */
  const obeys = `const fs = require('node:fs')\n${serve('eval(decodeURIComponent(url.slice(1)))')}`
  /** Without `removed.js`, stored files are mounted where the system allows it; otherwise there is a run directory. */
  async function rolledBack(files: Files, removed: Files = { 'removed.js': '' }, later: Files = { 'added.js': '' }) {
    const project = await makeProject({ 's.js': obeys, ...files, ...removed }, [node, 's.js'])
    const first = await project.deploy()
    for (const name of Object.keys(removed)) fs.rmSync(join(project.root, name))
    project.write(later)
    project.write({ 's.js': `${obeys}// changed` })
    await project.deploy()
    await project.suite.run(first)
    const stop = () => project.target.remove({ id: first.id, volumes: 'keep', signal: project.suite.signal() })
    return { ...project, stop, obey: (code: string) => project.ask(`/${encodeURIComponent(code)}`) }
  }

  test.each([{}, { 'removed.js': '' }])('an archive of its data holds the data (removed: %j)', async (removed) => {
    await using project = await rolledBack({ '.gitignore': 'orders/', 'orders/1.json': 'one' }, removed, {})
    await project.obey("require('node:child_process').execSync('cp -r orders archive && rm orders/*')")
    await project.stop()
    expect([project.read('archive/1.json'), fs.readdirSync(join(project.root, 'orders'))]).toEqual(['one', []])
  })

  test('a table or a list that another program has extended stays as it is; a setting does not', async () => {
    const [before, after] = ['1\n', '1\n2\n']
    const names = ['prices.csv', 'list.txt', 'config.yaml']
    const filled = (text: string) => Object.fromEntries(names.map((name) => [name, text]))
    await using project = await rolledBack(filled(before), {}, filled(after))
    const seen = await Promise.all(names.map((name) => project.obey(`fs.readFileSync('${name}')`)))
    expect(seen).toEqual([after, after, before])
    expect(project.target.notes('/')).toEqual([expect.stringContaining('instead of your config.yaml, s.js')])
  })

  test('the note about stored code ends when the user has that code again', async () => {
    await using project = await rolledBack({ 'fee.js': '1' }, {}, { 'fee.js': '22' })
    expect(project.target.notes('/')).toEqual([expect.stringContaining('instead of your fee.js, s.js')])
    for (const name of ['fee.js', 's.js'])
      fs.writeFileSync(join(project.root, name), await project.obey(`fs.readFileSync('${name}')`))
    expect(project.target.notes('/').join()).not.toContain('stored code')
  })

  test('a file that the program has consumed does not come back at a restart', async () => {
    await using project = await rolledBack({ 'queue/j1.json': '{}' }, {}, {})
    await project.obey("fs.rmSync('queue/j1.json')")
    await project.target.restartReplica({
      id: 'processes/api',
      ordinal: 0,
      signal: project.suite.signal(),
    })
    await expect.poll(() => project.obey("fs.readdirSync('queue')").catch(String)).toBe('')
  })

  test('the directory of a database is no link, and code that is generated again is not kept', async () => {
    const generated = 'export {}'
    await using project = await rolledBack({ '.state/pglite/PG_VERSION': '16', 'env.d.ts': generated })
    expect(await project.obey("fs.lstatSync('.state/pglite').isDirectory()")).toBe('true')
    await project.obey(`fs.writeFileSync('env.d.ts', '${generated}')`)
    await project.stop()
    expect(project.target.notes('/')).toEqual([])
  })

  test('a later module is absent, and an upload that looks like code is there', async () => {
    await using project = await rolledBack({ 'routes/a.js': '' }, {}, { 'routes/b.js': '', 'uploads/c.js': 'upload' })
    expect(await project.obey("[fs.readdirSync('routes'), fs.readFileSync('uploads/c.js')]")).toBe('a.js,upload')
  })

  test('later migrations are absent, and SQL that is data is there', async () => {
    const later = {
      'migrations/2_drop.sql': 'drop',
      'prisma/migrations/2_drop/migration.sql': 'drop',
      'uploads/7_query.sql': 'upload',
      'dump.sql': 'dump',
    }
    const released = { 'migrations/1_init.sql': '', 'prisma/migrations/1_init/migration.sql': '' }
    await using project = await rolledBack(released, {}, later)
    const listings = "['migrations', 'prisma/migrations', 'uploads'].map((path) => fs.readdirSync(path))"
    expect(await project.obey(listings)).toBe('1_init.sql,1_init,7_query.sql')
    expect(await project.obey("fs.readFileSync('dump.sql')")).toBe('dump')
    await project.stop()
    expect(Object.keys(later).map(project.read)).toEqual(Object.values(later))
  })

  test('a program sees no later source code, and files that others add', async () => {
    await using project = await rolledBack({})
    project.write({ 'inbox.txt': 'new' })
    await expect.poll(() => project.obey("fs.readdirSync('.')")).toBe('inbox.txt,removed.js,s.js')
  })

  test('files that it renames, moves and deletes are so in its own directory', async () => {
    await using project = await rolledBack({ 'a.log': 'old', 'job.txt': 'job', 'done/x.db': '', 'shop.db': 'rows' })
    await project.obey(
      "fs.renameSync('a.log', 'a.log.1'), fs.writeFileSync('a.log', 'new'), fs.renameSync('job.txt', 'done/job.txt')",
    )
    await project.obey("fs.renameSync('shop.db', 'former.db'), fs.writeFileSync('shop.db', 'other rows')")
    await project.stop()
    expect(['a.log', 'a.log.1', 'done/job.txt', 'former.db', 'shop.db'].map(project.read)).toEqual([
      'new',
      'old',
      'job',
      'rows',
      'other rows',
    ])
    expect(fs.existsSync(join(project.root, 'job.txt'))).toBe(false)
    expect(project.target.notes(project.root)).toEqual([])
  })

  test("what it writes over source code is kept beside the user's version", async () => {
    await using project = await rolledBack({})
    await project.obey("fs.writeFileSync('s.js', 'of the program'), fs.writeFileSync('added.js', 'also')")
    await project.stop()
    expect([project.read('s.js'), project.read('added.js')]).toEqual([`${obeys}// changed`, ''])
    const [kept = ''] = project.target.notes('/').map((note) => `/${note.split(' ')[0]}`)
    expect(fs.readdirSync(kept).map((name) => fs.readFileSync(join(kept, name), 'utf8'))).toEqual([
      'also',
      'of the program',
    ])
  })

  test('what it writes while no supervisor runs is passed on by the next one', async () => {
    await using project = await rolledBack({})
    await project.killSupervisor()
    await project.obey("fs.writeFileSync('state.json', 'late')")
    await killProcesses(processesOf(project.home))
    await project.target.supervise({ signal: project.suite.signal() })
    await expect.poll(() => project.obey("fs.readFileSync('state.json')").catch(String)).toBe('late')
    expect(project.read('state.json')).toBe('late')
  })
})

describe('what format 3 has left', () => {
  /** A copy as that format stored it, named by the digest of its one file. */
  function storeCopy({ home, root }: { home: LocalPlace['home']; root: string }, text: string) {
    const content = createHash('sha256')
      .update('s.js\0')
      .update(createHash('sha256').update(text).digest())
      .digest('hex')
    const directory = join(home.programs, content, root)
    fs.mkdirSync(directory, { recursive: true })
    fs.writeFileSync(join(directory, 's.js'), text)
    return { content, directory }
  }

  test('a rollback runs the code in its copy, with the present data', async () => {
    const code = (version: string) => serve(`'${version} ' + require('node:fs').readFileSync('data.txt')`)
    await using project = await makeProject({ 's.js': code('v2'), 'data.txt': 'present' }, [node, 's.js'])
    const { content, directory } = storeCopy(project, code('v1'))
    fs.writeFileSync(join(directory, 'data.txt'), 'outdated')
    const body = { ...(project.rendered.body as ProcessSet), content }
    await project.suite.run({ ...project.rendered, body, digest: digestOf(body) })
    expect(await project.ask()).toBe('v1 present')
  })

  test('a rollback in a moved project runs the code that was stored under its former path', async () => {
    await using project = await makeProject({ 's.js': serve("'v2'") }, [node, 's.js'])
    const { home, root } = project
    const { content } = storeCopy({ home, root: join('/former', root) }, serve("'v1'"))
    fs.mkdirSync(home.records, { recursive: true })
    recordFormerRoot(home, join('/former', home.root))
    const body = { ...(project.rendered.body as ProcessSet), content }
    await project.suite.run({ ...project.rendered, body, digest: digestOf(body) })
    expect(await project.ask()).toBe('v1')
  })

  test('a rollback to code of an unknown directory fails instead of running the present code', async () => {
    await using project = await makeProject({ 's.js': serve("'v2'") }, [node, 's.js'])
    const { content } = storeCopy({ home: project.home, root: '/former' }, serve("'v1'"))
    const body = { ...(project.rendered.body as ProcessSet), content }
    const signal = project.suite.signal()
    await project.target.apply({
      resource: { ...project.rendered, body, digest: digestOf(body) },
      replicas: 'all',
      signal,
    })
    await expect
      .poll(async () => (await project.target.observe({ signal })).resources[0]?.readiness)
      .toMatchObject({ state: 'failed', detail: expect.stringContaining('was stored for /former/s.js') })
  })

  test('a copy in which a program wrote is kept and named; an unchanged one is deleted', async () => {
    await using project = await makeProject({ 's.js': '' }, [node, 's.js'])
    const [unchanged, written] = [storeCopy(project, 'one'), storeCopy(project, 'two')]
    fs.writeFileSync(join(written.directory, 'orders.json'), '[1]')
    pruneEarlierCopies(project.home)
    expect([unchanged, written].map(({ directory }) => fs.existsSync(directory))).toEqual([false, true])
    expect(project.target.notes('/')).toEqual([expect.stringContaining(written.directory.slice(1))])
  })

  test('its supervisor is replaced, and a program with unchanged files keeps running', async () => {
    await using project = await makeProject({ 's.js': serve('process.pid') }, [node, 's.js'])
    await project.suite.run(project.rendered)
    const [pid, earlier] = [await project.ask(), project.supervisor()]
    fs.writeFileSync(join(project.home.supervisor, String(earlier?.number)), JSON.stringify(earlier?.process))
    expect((await project.deploy()).digest).toBe(project.rendered.digest)
    expect(project.supervisor()?.process.pid).not.toBe(earlier?.process.pid)
    expect(await project.ask()).toBe(pid)
  })
})
