import { expect, test } from 'vitest'
import { recordedTerminal } from '../../../testing/recorded-terminal.ts'
import { choosesToKeep } from './replace-outputs.ts'

function ask(flags: object, answers: string[]) {
  const terminal = { ...recordedTerminal().terminal, ask: async () => answers.shift() }
  const context = { terminal, interruption: { drain: new AbortController().signal } }
  const target = { observe: async () => ({ resources: [] }), records: { read: async () => undefined } }
  const release = { description: undefined, rendered: { resources: [], workloads: [] } }
  const replaced = [{ component: 'contracts', outputs: ['address'], files: [], canKeep: true, warning: '' }]
  return choosesToKeep(replaced, release as never, { flags, target, context } as never)
}

test.each([
  { flags: {}, answers: ['', 'y', 'Keep'], keeps: true },
  { flags: {}, answers: ['replace'], keeps: false },
  { flags: { yes: true }, answers: ['keep'], keeps: false },
  { flags: { watch: true }, answers: ['keep'], keeps: false },
])('with $flags and the answers $answers, outputs are kept: $keeps', async ({ flags, answers, keeps }) => {
  expect(await ask(flags, answers)).toBe(keeps)
})

test('without an answer, the deploy is refused', async () => {
  await expect(ask({}, [])).rejects.toMatchObject({
    code: 'WINDLASS_USAGE',
    hint: expect.stringMatching(/--keep-outputs.+--yes/),
  })
})
