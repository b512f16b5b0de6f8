import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { writeRelease } from '@windlass/rollout/history'
import { releaseFormat } from '@windlass/rollout/release'
import { stackSchema } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import type { CommandContext } from '../command.ts'
import { openLocal } from '../target/open-local.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { withCurrentWatcher } from './current-watcher.ts'

const { signal } = new AbortController()
const place = { target: { kubernetes: { context: 'main', namespace: 'shop' } } }
const componentsWith = (image: string) => ({ watcher: { kind: 'watcher', image } })
const stackWith = (image: string) =>
  stackSchema.parse({ name: 'shop', environment: 'test', ...place, preflight: {}, components: componentsWith(image) })

/** Plans a deploy in a cluster whose watcher runs `watcher:1` and states `format`, and returns the watcher's image. */
async function plannedImage(given: { format?: number; deployed: string; inFile?: string }) {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'windlass-watcher-'))
  const context: CommandContext = {
    directory: folder.path,
    home: join(folder.path, '.windlass'),
    format: 'text',
    terminal: recordedTerminal().terminal,
    environment: {},
    interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
  }
  const file = join(folder.path, 'windlass.yaml')
  if (given.inFile) {
    const described = { name: 'shop', components: componentsWith(given.inFile), environments: { test: place } }
    writeFileSync(file, JSON.stringify(described))
  }
  const target: OpenedTarget = {
    ...openLocal(context),
    place: {} as NonNullable<OpenedTarget['place']>,
    call: async () => ({ status: 200, headers: {}, body: JSON.stringify({ open: [], format: given.format }) }),
  }
  const intent = { kind: 'deploy' } as const
  await writeRelease({
    records: target.records,
    signal,
    release: {
      number: 1,
      status: 'deployed',
      intent,
      environment: 'test',
      description: stackWith('watcher:1'),
      rendered: { resources: [], workloads: [] },
      operations: [],
      by: 'windlass deploy',
      createdAtMs: 0,
    },
  })
  const flags = { file, dryRun: true }
  const deploy = { stack: stackWith(given.deployed), target, command: 'plan', intent, flags, context }
  const { watcher } = (await withCurrentWatcher(deploy)).stack.components
  return watcher?.kind === 'watcher' ? watcher.image : undefined
}

test.each([
  ['a current watcher stays', { format: releaseFormat, deployed: 'watcher:1', inFile: 'watcher:2' }, 'watcher:1'],
  ['an outdated watcher gets the image of the deploy', { deployed: 'watcher:3', inFile: 'watcher:2' }, 'watcher:3'],
  [
    'a deploy of other components finds its image in the file',
    { deployed: 'watcher:1', inFile: 'watcher:2' },
    'watcher:2',
  ],
])('%s', async (_, given, image) => {
  expect(await plannedImage(given)).toBe(image)
})

test.each([{}, { inFile: 'watcher:1' }])('a deploy is refused if no other image is known: %j', async (given) => {
  await expect(plannedImage({ deployed: 'watcher:1', ...given })).rejects.toMatchObject({
    code: 'ROLLOUT_WATCHER_OUTDATED',
  })
})
