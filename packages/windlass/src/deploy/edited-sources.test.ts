import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Rendered, secretSourcesAnnotation } from '@windlass/target/resource'
import { expect, onTestFinished, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import type { CommandContext } from '../command.ts'
import { withImageTags } from '../images/with-images.ts'
import { readSources } from '../load/read-sources.ts'
import { loadWanted } from '../load/wanted-stack.ts'
import { routeLines } from '../operate/service-addresses.ts'
import { editedContexts, editedObjects, editedSecrets } from './edited-sources.ts'

const { signal } = new AbortController()
const manifest = (greeting: string) =>
  `{ apiVersion: v1, kind: ConfigMap, metadata: { name: words }, data: { greeting: ${greeting} } }`

/** Loads a stack for a cluster, whose sources are in the folder `web`. */
async function project(components: object) {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-edits-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const write = (path: string, text: string) => writeFileSync(join(directory, path), text)
  const folder = join(directory, 'web')
  mkdirSync(folder)
  write('web/Dockerfile', 'FROM scratch')
  write('web/words.yaml', manifest('hello'))
  const staging = { target: { kubernetes: { context: 'c', namespace: 'shop' } }, registry: 'registry.example.com/shop' }
  write('windlass.yaml', JSON.stringify({ name: 'shop', components, environments: { staging } }))
  const context: CommandContext = {
    directory,
    home: join(directory, '.windlass'),
    format: 'text',
    terminal: recordedTerminal().terminal,
    environment: {},
    interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
  }
  const { stack: wanted } = await loadWanted({ file: join(directory, 'windlass.yaml'), env: 'staging' }, context)
  return { wanted, context, folder, write }
}

const web = { kind: 'service', build: 'web', ports: { http: 80 } }

test('a build context counts as edited once its content differs from the running image', async () => {
  const { wanted, context, folder, write } = await project({ web })
  const { stack: running } = await withImageTags(wanted, context)
  expect(await editedContexts({ wanted, running }, context)).toEqual([])
  write('web/words.yaml', manifest('bye'))
  expect(await editedContexts({ wanted, running }, context)).toEqual([folder])
})

test('touched manifests count as edited only if they give other objects', async () => {
  const { wanted, folder, write } = await project({ web: { kind: 'manifests', path: 'web' } })
  const render = () => readSources(wanted, { signal })
  const compared = { wanted, running: await render() }
  const isTouched = (path: string) => path.endsWith('words.yaml')
  write('web/words.yaml', `# A comment changes nothing.\n${manifest('hello')}`)
  expect(await editedObjects(compared, isTouched, render)).toEqual([])
  write('web/words.yaml', manifest('bye'))
  expect(await editedObjects(compared, isTouched, render)).toEqual([folder])
})

test('the addresses on a cluster are those of the entry', async () => {
  const entry = {
    kind: 'ingress',
    host: 'shop.example.com',
    routes: [{ path: '/api', component: 'web', port: 'http' }],
  }
  expect(routeLines((await project({ web, entry })).wanted)).toEqual(['web: http://shop.example.com/api'])
})

test('a touched secret file counts as an edit only if it gives another Secret', async () => {
  const sources = JSON.stringify({ TOKEN: 'file /keys/token', PASSWORD: 'env PASSWORD' })
  const body = { metadata: { annotations: { [secretSourcesAnnotation]: sources } } }
  const withSecret = (name: string): Rendered => ({
    resources: [{ id: `v1/Secret/${name}`, component: 'api', digest: name, phase: 'core', needs: [], body }],
    workloads: [],
  })
  const editsFor = (name: string) =>
    editedSecrets(
      withSecret('api-1'),
      () => true,
      async () => withSecret(name),
    )
  expect(await editsFor('api-1')).toEqual([])
  expect(await editsFor('api-2')).toEqual(['/keys/token'])
})
