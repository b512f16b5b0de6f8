import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import { up } from './up.ts'

const { signal } = new AbortController()

test('the time limits of the environment apply', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'windlass-up-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const file = join(directory, 'stack.json')
  const web = {
    ...{ kind: 'service', image: './silent.js', ports: { http: 48_213 } },
    probes: { ready: { port: 'http', path: '/' } },
  }
  const environments = { local: { target: 'local', timeouts: { readySeconds: 1 } } }
  await writeFile(file, JSON.stringify({ name: 'shop', components: { web }, environments }))
  await writeFile(join(directory, 'silent.js'), 'setInterval(() => {}, 1_000)')
  const result = await up(
    { file, detach: true, allowChanges: false },
    {
      ...{ directory, environment: process.env, home: join(directory, '.windlass'), format: 'text' },
      terminal: recordedTerminal().terminal,
      interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
    },
  )
  expect(result.details?.join('\n')).toContain('not done within 1 s')
})
