import { CodedError } from '@windlass/errors/coded-error'
import { expect, test } from 'vitest'
import { recordedTerminal } from '../../testing/recorded-terminal.ts'
import { type CommandContext, type CommandResult, FailedAction } from '../command.ts'
import { runCommand } from './program.ts'

async function outcomeOf(
  execute: (context: CommandContext) => CommandResult | Promise<CommandResult>,
  options: { readonly format?: CommandContext['format']; readonly interrupted?: boolean } = {},
) {
  const { terminal, stdout, stderr } = recordedTerminal()
  const drain = new AbortController()
  if (options.interrupted) drain.abort()
  const context: CommandContext = {
    directory: '/',
    environment: {},
    home: '/home',
    format: options.format ?? 'text',
    terminal,
    interruption: { drain: drain.signal, force: new AbortController().signal, [Symbol.dispose]() {} },
  }
  const exitCode = await runCommand(context, execute)
  return { exitCode, stdout: stdout(), stderr: stderr() }
}

const found: CommandResult = { exitCode: 1, data: { replicas: 3 }, lines: ['3 replicas', '1 is late'] }

test('a result is printed as text, with its exit code', async () => {
  expect(await outcomeOf(() => found)).toEqual({ exitCode: 1, stdout: '3 replicas\n1 is late\n', stderr: '' })
})

test('with --json, it is one document', async () => {
  const { stdout } = await outcomeOf(() => found, { format: 'json' })
  expect(JSON.parse(stdout)).toEqual({ replicas: 3 })
})

test('a command that prints everything itself adds nothing', async () => {
  const silent: CommandResult = { exitCode: 0, data: undefined, lines: [] }
  expect((await outcomeOf(() => silent)).stdout).toBe('')
  expect((await outcomeOf(() => silent, { format: 'json' })).stdout).toBe('')
})

test('a failure is printed on stderr, or with --json on stdout', async () => {
  const fail = () => {
    throw new CodedError('WINDLASS_USAGE', 'It makes no sense.', { hint: 'Do this.' })
  }
  expect(await outcomeOf(fail)).toMatchObject({
    exitCode: 64,
    stdout: '',
    stderr: expect.stringMatching(/makes no sense/),
  })
  const { exitCode, stdout, stderr } = await outcomeOf(fail, { format: 'json' })
  expect([exitCode, stderr]).toEqual([64, ''])
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'WINDLASS_USAGE', hint: 'Do this.' } })
})

test('a wait that ends with an interruption is reported as one, however deeply wrapped', async () => {
  const wait = ({ interruption }: CommandContext): never => {
    throw new Error('cannot be read', { cause: interruption.drain.reason })
  }
  expect(await outcomeOf(wait, { interrupted: true })).toMatchObject({ exitCode: 130, stdout: '' })
  const { stdout } = await outcomeOf(wait, { interrupted: true, format: 'json' })
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'WINDLASS_INTERRUPTED' } })
})

test('a different failure after an interruption is reported as it is', async () => {
  const fail = () => {
    throw new Error('the disk is full')
  }
  expect(await outcomeOf(fail, { interrupted: true })).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/the disk is full/),
  })
})

test('the error of a failed action has an outcome', async () => {
  const fail = () => Promise.reject(new FailedAction('ROLLOUT_BACKUP_FAILED', 'The disk is full.', { hint: '' }))
  const { stdout } = await outcomeOf(fail, { format: 'json' })
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'ROLLOUT_BACKUP_FAILED' }, outcome: 'failed' })
})
