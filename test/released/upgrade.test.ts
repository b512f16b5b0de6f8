import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parseDocument, stringify } from 'yaml'
import { runProgram } from '../../bench/measure/run-program.ts'
import { programOf } from '../../bench/measure/version.ts'
import { replicaProcesses } from '../support/harness/home-processes.ts'
import { ReleasedProject } from './released-project.ts'

const root = process.env['PREVIOUS_RELEASE'] ?? ''
const port = 8095

const server = `const { readFileSync } = require('node:fs')
require('node:http')
  .createServer((_, response) => response.end(process.env.VERSION + ': ' + readFileSync(process.env.WINDLASS_DATA_DIR + '/note')))
  .listen(${port}, '127.0.0.1')
`

/** Returns a function that runs the command of the previous release. */
function previousIn({ directory }: ReleasedProject) {
  const program = programOf({ name: 'previous', root }, 'windlass')
  return (...words: string[]) => runProgram({ command: process.execPath, args: [program, ...words], directory })
}

/** Adds a watcher and a service with a backup to a template. Removes the components that need a container engine. */
function completeTemplate(project: ReleasedProject, version: string, copies: string): void {
  const file = project.path('windlass.yaml')
  const stack = parseDocument(readFileSync(file, 'utf8'))
  if (stack.deleteIn(['components', 'database'])) stack.setIn(['components', 'web', 'needs'], ['node'])
  stack.setIn(['components', 'notes'], {
    kind: 'database',
    run: [process.execPath, 'notes.cjs'],
    env: { VERSION: version },
    ports: { http: port },
    backup: {
      method: 'copy',
      stop: true,
      copies: { to: copies, password: { from: 'literal', value: 'test', test: true } },
    },
  })
  stack.setIn(['components', 'watcher'], { kind: 'watcher' })
  writeFileSync(file, String(stack))
}

test.for(['local', 'programs', 'cometbft'])(
  'the template %s of the previous release keeps running through a deploy, a rollback and a restore',
  async (template, { skip }) => {
    skip(root === '', 'PREVIOUS_RELEASE names no directory of scripts/ci/build-previous.ts')
    // Inside the project, a backup would change the files that the web server of `programs` is built from.
    using copies = mkdtempDisposableSync(join(tmpdir(), 'windlass-copies-'))
    await using project = new ReleasedProject()
    const previous = previousIn(project)
    const processes = () => replicaProcesses(project.path('.windlass'))
    const served = async () => (await fetch(`http://127.0.0.1:${port}`)).text()
    const note = project.path('.windlass/data/notes-0/note')

    await previous('init', '--from', template)
    completeTemplate(project, 'old', copies.path)
    writeFileSync(project.path('notes.cjs'), server)
    await previous('up', '--detach')
    writeFileSync(note, 'saved')
    await previous('backup', 'notes')
    writeFileSync(note, 'edited')
    // The watcher restarts, because it could not read the releases of this version.
    const { 'watcher-0': oldWatcher, ...others } = processes()
    const before = { ...others, 'watcher-0': expect.not.toBeOneOf([oldWatcher, undefined]) }
    expect(before).toHaveProperty('node-0')

    await project.done('deploy')
    expect(processes()).toEqual(before)

    // An edited file would also change the web server of `programs`, which serves the whole directory.
    completeTemplate(project, 'new', copies.path)
    await project.done('deploy')
    expect(await served()).toBe('new: edited')
    await project.done('rollback', '--yes')
    expect(await served()).toBe('old: edited')
    await project.done('restore', 'notes', '--yes')
    expect(await served()).toBe('old: saved')
    expect(processes()).toEqual({ ...before, 'notes-0': expect.any(Number) })
    expect(await project.done('status')).not.toContain('blind')
  },
)

test('a rollback as the first change replaces the watcher of the previous release, and nothing else', async ({
  skip,
}) => {
  skip(root === '', 'PREVIOUS_RELEASE names no directory of scripts/ci/build-previous.ts')
  await using project = new ReleasedProject()
  const previous = previousIn(project)
  for (const version of ['1', '2']) {
    const idle = { kind: 'service', run: ['sleep', '600'] }
    const components = { kept: idle, changed: { ...idle, env: { VERSION: version } }, watcher: { kind: 'watcher' } }
    writeFileSync(project.path('windlass.yaml'), stringify({ name: 'shop', components }))
    await previous('up', '--detach')
  }
  const before = replicaProcesses(project.path('.windlass'))
  // It can still read the history, so this would be a false alarm.
  expect(await project.done('status')).not.toContain('blind')

  const { stdout, stderr } = await project.run('rollback', '--yes')
  expect(stdout + stderr).toContain('watcher restarts first')
  expect(stdout + stderr).not.toContain('blind')
  const after = replicaProcesses(project.path('.windlass'))
  expect(Object.keys(after).filter((name) => after[name] === before[name])).toEqual(['kept-0'])
  await expect.poll(() => project.done('events'), { timeout: 60_000 }).toMatch(/[Rr]elease 3/)
})

test('`verify` replaces the watcher of the previous release before it writes a verdict', async ({ skip }) => {
  skip(root === '', 'PREVIOUS_RELEASE names no directory of scripts/ci/build-previous.ts')
  await using project = new ReleasedProject()
  const components = { idle: { kind: 'service', run: ['sleep', '600'] }, watcher: { kind: 'watcher' } }
  writeFileSync(project.path('windlass.yaml'), stringify({ name: 'shop', components }))
  await previousIn(project)('up', '--detach')
  const before = replicaProcesses(project.path('.windlass'))

  await project.done('verify')
  const after = replicaProcesses(project.path('.windlass'))
  expect(Object.keys(after).filter((name) => after[name] === before[name])).toEqual(['idle-0'])
  expect(await project.done('status')).not.toContain('blind')
})
