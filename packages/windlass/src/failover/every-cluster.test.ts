import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import type { CommandContext, ExitCode } from '../command.ts'
import { onEveryCluster } from './every-cluster.ts'

const description = `name: shop
components: { node: { kind: chain } }
environments:
  live: { target: { kubernetes: { namespace: shop } }, clusters: { eu: {}, us: {}, ap: {} } }
  local: { target: local }
`

/** Runs a command that ends with another exit code in some clusters. */
async function run(purpose: 'reads' | 'changes', codes: Readonly<Record<string, ExitCode>>, env = 'live') {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'windlass-clusters-'))
  const file = join(directory.path, 'stack.yaml')
  await writeFile(file, description)
  const { terminal, stdout } = recordedTerminal()
  const signal = new AbortController().signal
  const context: CommandContext = {
    ...{ directory: directory.path, environment: {}, home: directory.path, format: 'text', terminal },
    interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
  }
  const command = onEveryCluster<{ file: string; env: string }>(
    ({ env: place }) => {
      const exitCode = codes[place]
      if (exitCode === undefined) throw new Error(`${place} does not answer`)
      return { exitCode, data: { place }, lines: [`${place} ends with ${exitCode}`] }
    },
    { isChanging: purpose === 'changes' },
  )
  return { ...(await command({ file, env }, context)), printed: stdout() }
}

test('a deploy goes from cluster to cluster, and stops at the first that fails', async () => {
  const { exitCode, data, lines, printed } = await run('changes', { 'live/eu': 0, 'live/us': 3, 'live/ap': 0 })
  expect(exitCode).toBe(3)
  expect(data).toEqual({ clusters: { eu: { place: 'live/eu' }, us: { place: 'live/us' } } })
  expect(lines).toEqual(['live: us did not succeed; nothing was done in ap'])
  expect(printed).toBe('eu: live/eu ends with 0\n\nus: live/us ends with 3\n\n')
})

test('a report includes every cluster, also beside one that does not answer', async () => {
  const { exitCode, lines, printed } = await run('reads', { 'live/eu': 0, 'live/ap': 2 })
  expect(exitCode).toBe(2)
  expect(lines).toEqual(['live: us, ap did not succeed'])
  expect(printed).toContain('error: live/us does not answer')
})

test('an environment of one place is passed on as it is', async () => {
  expect(await run('changes', { local: 0 }, 'local')).toMatchObject({ data: { place: 'local' }, printed: '' })
})
