import { afterEach, expect, test, vi } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import { withSignsOfLife } from './signs-of-life.ts'

afterEach(() => void vi.useRealTimers())

test('no silence lasts longer than 15 s, except during a question and after the end', async () => {
  vi.useFakeTimers()
  const recorded = recordedTerminal()
  const answer = Promise.withResolvers<string>()
  const terminal = withSignsOfLife({ ...recorded.terminal, ask: () => answer.promise })
  const signs = () => recorded.stderr().match(/still working/g)?.length ?? 0

  vi.advanceTimersByTime(14_000)
  terminal.stdout.write('a step\n')
  vi.advanceTimersByTime(14_000)
  expect(signs()).toBe(0)
  vi.advanceTimersByTime(16_000)
  expect(signs()).toBe(2)

  const asked = terminal.ask('Go on?')
  vi.advanceTimersByTime(60_000)
  answer.resolve('yes')
  await asked
  terminal[Symbol.dispose]()
  vi.advanceTimersByTime(60_000)
  expect(signs()).toBe(2)
})
