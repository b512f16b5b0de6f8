import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { checkNewPrograms } from '@windlass/rollout/halt-rules'
import type { Stack } from '@windlass/stack/stack'
import { expect, test } from 'vitest'
import { openLocal } from '../../target/open-local.ts'
import { unchangedPrograms, uncheckedPrograms } from './deploy-upgrade.ts'

/** Checks an upgrade to the start script `v2`, and returns what is not verified. */
function check(script: string, run = ['./v2']) {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-script-'))
  writeFileSync(join(directory.path, 'v2'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  const node = { kind: 'chain', directory: directory.path, env: {}, run: ['./v1'], upgrade: { height: 9, run } }
  const stack = { components: { node } } as unknown as Stack
  checkNewPrograms(stack, openLocal({ home: join(directory.path, 'home'), directory: directory.path, environment: {} }))
  return uncheckedPrograms(stack)
}

test('the program that a start script names by its path must be installed', () => {
  expect(() => check('exec /absent/chaind start')).toThrow('the file /absent/chaind does not exist')
  expect(check(`exec "${process.execPath}" start`)).toEqual([])
  expect(check('', [process.execPath])).toEqual([])
})

test.each([
  ['exec "$PROGRAM" start', undefined],
  ['exec /absent/$VERSION/chaind', undefined],
  ['cp chaind /absent/chaind\nexec /absent/chaind', undefined],
  ['exec /usr/bin/env chaind', undefined],
  ['', ['sh', '-c', 'chaind start']],
])('the program of %j or %j is not verified', (script, run) => {
  expect(check(script, run)).toMatchObject([{ what: expect.stringContaining('start script of node') }])
})

test.each([
  ['the same script', 'old start', undefined, 1],
  ['a copy of the program', 'copy start', undefined, 1],
  ['another program', 'new start', undefined, 0],
  ['another flag in the script', 'old start --fork', undefined, 0],
  ['other arguments', 'old start', ['--fork'], 0],
])('an upgrade with %s is compared with what runs', async (_, line, args, count) => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-script-'))
  const script = (words: string) => `#!/bin/sh\nexec ${directory.path}/${words}\n`
  for (const [name, text] of Object.entries({
    old: '1',
    copy: '1',
    new: '2',
    v1: script('old start'),
    v2: script(line),
  }))
    writeFileSync(join(directory.path, name), text, { mode: 0o755 })
  const node = { kind: 'chain', directory: directory.path, env: {}, run: ['./v1'], upgrade: { run: ['./v2'], args } }
  expect(await unchangedPrograms({ components: { node } } as unknown as Stack)).toHaveLength(count)
})
