import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { parseDocument } from 'yaml'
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
    const program = programOf({ name: 'previous', root }, 'windlass')
    const previous = (...words: string[]) =>
      runProgram({ command: process.execPath, args: [program, ...words], directory: project.directory })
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
    // The watcher restarts once, if it begins to read a detector.
    const before = { ...processes(), 'watcher-0': expect.any(Number) }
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
  },
)
