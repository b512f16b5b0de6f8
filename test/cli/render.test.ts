import { execFileSync } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { parseAllDocuments } from 'yaml'
import { exitCode } from '../../packages/windlass/src/command.ts'
import { runCommand } from '../support/harness/run-command.ts'

const stacks = join(import.meta.dirname, '../../stacks')

let directory: string

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'windlass-render-'))
})
afterEach(() => rm(directory, { recursive: true }))

const render = (...words: readonly string[]) => runCommand({ arguments: ['render', ...words], directory })

describe('windlass render', () => {
  test('names the outputs of jobs for which it has no value', async () => {
    const image = 'example.org/shop:1'
    const components = {
      contracts: { kind: 'job', image, outputs: ['address'] },
      indexer: { kind: 'service', image, needs: ['contracts'], env: { ADDRESS: '$(contracts.address)' } },
    }
    const environments = { test: { target: { kubernetes: { context: 'test', namespace: 'shop' } }, tier: 'test' } }
    await writeFile(join(directory, 'stack.json'), JSON.stringify({ name: 'shop', components, environments }))
    expect((await render('stack.json')).stderr).toContain('indexer has no value for $(contracts.address)')
  })

  test('prints every object of the first environment, and which one that is', async () => {
    const { exitCode: code, stdout, stderr } = await render(join(stacks, 'xai.yaml'))
    expect(code).toBe(exitCode.done)
    expect(stderr).toContain('xai-blockchain, environment production')
    const objects = parseAllDocuments(stdout).map((document) => document.toJS())
    expect(objects[0]).toMatchObject({ kind: 'Namespace', metadata: { name: 'xai-blockchain' } })
    expect(objects.map(({ kind }) => kind)).toContain('StatefulSet')
  })

  test('reads a stack file from a pipe', async () => {
    const pipe = join(directory, 'pipe')
    execFileSync('mkfifo', [pipe])
    const text = await readFile(join(stacks, 'local.yaml'))
    const [{ stdout }] = await Promise.all([render(pipe), writeFile(pipe, text)])
    expect(stdout).toContain('processes/node')
  })

  test('prints the same as JSON, and for a single component', async () => {
    const { stdout } = await render(join(stacks, 'xai.yaml'), '--env', 'test', '--component', 'node', '--json')
    const objects: readonly { metadata: { labels: Record<string, string> } }[] = JSON.parse(stdout)
    expect(objects.length).toBeGreaterThan(5)
    expect(new Set(objects.map(({ metadata }) => metadata.labels['app.kubernetes.io/name']))).toEqual(
      new Set(['node', 'node-backup']),
    )
  })

  test('writes one file for each object, and deletes those of an earlier rendering', async () => {
    const target = join(directory, 'objects')
    await render(join(stacks, 'xai.yaml'), '--env', 'production', '--split', target)
    expect(await readdir(join(target, 'node'))).toContainEqual(expect.stringMatching(/^externalsecret-/))
    const { exitCode: code, stdout } = await render(join(stacks, 'xai.yaml'), '--env', 'test', '--split', target)
    expect(code).toBe(exitCode.done)
    expect(stdout).toMatch(/^Wrote \d+ files to /)
    expect(await readdir(join(target, 'node'))).not.toContainEqual(expect.stringMatching(/^externalsecret-/))
  })

  test('does not change a directory with other files', async () => {
    const target = join(directory, 'taken')
    await mkdir(target)
    await writeFile(join(target, 'mine.txt'), 'mine')
    const { exitCode: code, stderr } = await render(join(stacks, 'xai.yaml'), '--split', target)
    expect(code).toBe(exitCode.usage)
    expect(stderr).toContain('WINDLASS_DIRECTORY_TAKEN')
    expect(await readdir(target)).toEqual(['mine.txt'])
    expect(await readdir(directory)).toEqual(['taken'])
  })

  test('writes a kustomize tree of all environments', async () => {
    const target = join(directory, 'deploy')
    const { exitCode: code } = await render(join(stacks, 'anomaly.yaml'), '--kustomize', target)
    expect(code).toBe(exitCode.done)
    expect(await readdir(join(target, 'overlays'))).toEqual(['production', 'staging', 'test'])
    expect(await readFile(join(target, 'overlays/test/kustomization.yaml'), 'utf8')).toContain('../../base')
  })

  test('prints the go-live checks of a stack', async () => {
    const { stdout } = await render(join(stacks, 'lucid.yaml'), '--go-live', '--component', 'tron-client')
    expect(stdout).toMatch(/cannot connect to port 8091 of tron-client/)
  })

  test('prints the processes of a local environment, which has no objects', async () => {
    const { stdout } = await render(join(stacks, 'local.yaml'))
    expect(stdout).toContain('kind: processes')
    const { exitCode: code, stderr } = await render(join(stacks, 'local.yaml'), '--kustomize', join(directory, 'x'))
    expect(code).toBe(exitCode.usage)
    expect(stderr).toContain('RENDER_NO_CLUSTER_FORM')
  })

  test.each([
    [['--component', 'nod'], 'Did you mean `node`?'],
    [['--env', 'nowhere'], 'there is no environment named `nowhere`'],
    [['--kustomize', 'x', '--split', 'y'], 'cannot be used together'],
  ])('explains the mistake in %j', async (words, message) => {
    const { exitCode: code, stdout, stderr } = await render(join(stacks, 'xai.yaml'), ...words)
    expect(code).toBe(exitCode.usage)
    expect(stdout).toBe('')
    expect(stderr).toContain(message)
    expect(await readdir(directory)).toEqual([])
  })
})
