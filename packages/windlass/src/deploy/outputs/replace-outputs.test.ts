import { expect, test } from 'vitest'
import { recordedTerminal } from '../../../testing/recorded-terminal.ts'
import type { CommandContext } from '../../command.ts'
import { choosesToKeep } from './replace-outputs.ts'

test.each([
  { flags: {}, answers: ['', 'y', 'Keep'], keeps: true },
  { flags: {}, answers: ['replace'], keeps: false },
  { flags: {}, answers: [], keeps: false },
  { flags: { yes: true }, answers: ['keep'], keeps: false },
  { flags: { watch: true }, answers: ['keep'], keeps: false },
])('with $flags and the answers $answers, outputs are kept: $keeps', async ({ flags, answers, keeps }) => {
  const terminal: CommandContext['terminal'] = { ...recordedTerminal().terminal, ask: async () => answers.shift() }
  const replaced = [{ component: 'contracts', outputs: ['address'], files: [], canKeep: true, warning: '' }]
  expect(await choosesToKeep(replaced, { flags, context: { terminal } as CommandContext })).toBe(keeps)
})
