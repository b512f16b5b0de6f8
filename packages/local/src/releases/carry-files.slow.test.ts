import fs, {
  appendFileSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
} from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { dirname, join } from 'node:path'
import { generatedInputs, testSeed } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { beforeEach, expect, test } from 'vitest'
import { ReleaseStory, writeFile } from '../../testing/release-story.ts'
import { keptPlaces } from '../code/kept-files.ts'

const changes = ['linkSync', 'cpSync', 'renameSync', 'symlinkSync', 'unlinkSync', 'rmSync', 'rmdirSync'] as const

/** After this many changes to the file system, the supervisor counts as killed: all further ones fail. */
const supervisor = { changesLeft: Number.POSITIVE_INFINITY }

beforeEach(() => {
  const original = { ...fs }
  // What survives a power loss is not the subject, and waiting for the disk would take most of the time.
  Object.assign(fs, { fsyncSync: () => undefined })
  for (const name of changes) {
    const change = (...parameters: unknown[]) => {
      if (supervisor.changesLeft-- <= 0) throw new Error('killed')
      return Reflect.apply(original[name], fs, parameters)
    }
    Object.assign(fs, { [name]: change })
  }
  syncBuiltinESMExports()
  return () => {
    for (const name of ['fsyncSync', ...changes] as const) Object.assign(fs, { [name]: original[name] })
    syncBuiltinESMExports()
  }
})

const built = { 'seed.json': 'seed', 'public/logo.png': 'logo' }
const names = [...Object.keys(built), 'state', 'public/generated/1.json', 'uploads/a', 'uploads/2027/b', 'dist/c']

const replica = fc.constantFrom('api-0', 'api-1', 'api-2')
const killedAfter = fc.option(fc.nat(12), { freq: 2, nil: Number.POSITIVE_INFINITY })
const edit = fc.record({
  kind: fc.constantFrom('write', 'append', 'save by renaming', 'delete', 'delete directory'),
  replica: fc.nat(2),
  name: fc.constantFrom(...names),
})
const steps = fc.array(
  fc.oneof(
    { arbitrary: edit, weight: 5 },
    fc.record({ kind: fc.constant('deploy'), replica, killedAfter }),
    fc.record({ kind: fc.constant('return'), replica, killedAfter, release: fc.nat(20) }),
    fc.record({ kind: fc.constantFrom('end', 'exchange', 'prune'), replica, killedAfter }),
  ),
  { minLength: 10, maxLength: 40 },
)

type Edit = typeof edit extends fc.Arbitrary<infer Value> ? Value : never

function applyEdit(directory: string, { kind, name }: Edit, text: string): void {
  const path = join(directory, name)
  if (kind === 'delete') rmSync(path, { force: true })
  else if (kind === 'delete directory') rmSync(join(directory, topOf(name)), { force: true, recursive: true })
  else if (kind === 'write') writeFile(path, text)
  else if (kind === 'append') {
    mkdirSync(dirname(path), { recursive: true })
    appendFileSync(path, text)
  } else {
    writeFile(`${path}.new`, text)
    renameSync(`${path}.new`, path)
  }
}

const topOf = (name: string) => name.split('/')[0] ?? name

function filesIn(directory: string): Record<string, string> {
  const files = globSync('**/*', { cwd: directory }).filter((name) => statSync(join(directory, name)).isFile())
  return Object.fromEntries(files.map((name) => [name, readFileSync(join(directory, name), 'utf8')]))
}

/** Runs a step of the supervisor. If that is killed, its successor repeats the step. */
function supervise(killedAfter: number, step: () => void): void {
  supervisor.changesLeft = killedAfter
  try {
    step()
  } catch (error) {
    if (supervisor.changesLeft >= 0) throw error
  }
  const wasKilled = supervisor.changesLeft < 0
  supervisor.changesLeft = Number.POSITIVE_INFINITY
  if (wasKilled) step()
}

test('every running release has the files that one folder would have, whatever is deployed, rolled back, pruned or killed', async () => {
  const property = fc.asyncProperty(steps, async (story) => {
    const releases = new ReleaseStory()
    const folder = join(releases.home.root, 'folder')
    for (const [name, text] of Object.entries(built)) writeFile(join(folder, name), text)
    releases.start(await releases.build(built))
    /** The release that has changed a directory since the last exchange. Another one would not see that yet. */
    const editors = new Map<string, number>()
    const compare = () => {
      for (const release of releases.running.values())
        expect(filesIn(releases.path(release))).toEqual({ ...filesIn(folder), 'main.js': `version ${release}` })
      if (releases.running.size > 0) editors.clear()
    }
    const start = (release: number, step: { replica: string; killedAfter: number }) => {
      supervise(step.killedAfter, () => releases.end(step.replica))
      supervise(step.killedAfter, () => releases.start(release, step.replica))
      compare()
    }
    for (const [index, step] of story.entries()) {
      if ('name' in step) {
        const release = [...releases.running.values()][step.replica % releases.running.size]
        if (release === undefined) continue
        if ((editors.get(topOf(step.name)) ?? release) !== release) {
          releases.exchange()
          compare()
        }
        editors.set(topOf(step.name), release)
        for (const directory of [folder, releases.path(release)]) applyEdit(directory, step, 'x'.repeat(index + 1))
      } else if (step.kind === 'deploy') start(await releases.build(built), step)
      else if (step.kind === 'return') {
        const release = (step.release % releases.builds) + 1
        if (existsSync(releases.path(release))) start(release, step)
      } else if (step.kind === 'prune') await releases.prune()
      else {
        supervise(step.killedAfter, () => (step.kind === 'end' ? releases.end(step.replica) : releases.exchange()))
        compare()
      }
    }
    start(await releases.build(built), { replica: 'api-0', killedAfter: Number.POSITIVE_INFINITY })
    expect(keptPlaces(releases.home)).toEqual([])
  })
  await fc.assert(property, { seed: testSeed(), numRuns: generatedInputs(100) })
})

test.each([
  ['a file with its journal', { 'app.db': 'pages', 'app.db-wal': 'last rows' }],
  ['a directory', { 'store/CURRENT': 'a', 'store/LOCK': '', 'store/000003.log': 'last rows' }],
])('a database that is %s arrives whole, wherever the supervisor is killed', async (_, database) => {
  for (let killedAfter = 0; killedAfter < 20; killedAfter++) {
    const releases = new ReleaseStory()
    releases.start(await releases.build())
    releases.write(1, database)
    releases.start(await releases.build(), 'api-1')
    releases.end()
    releases.end('api-1')
    supervise(killedAfter, () => releases.start(2))
    await releases.prune()
    expect(filesIn(releases.path(2))).toEqual({ ...database, 'main.js': 'version 2' })
  }
})
