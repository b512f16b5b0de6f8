import { describe, expect, it } from 'vitest'
import { runProgram } from './run-program.ts'

const signal = new AbortController().signal
const run = (script: string, input = '') =>
  runProgram({ program: process.execPath, args: ['--eval', script], purpose: 'run the script', input, signal })

describe('running a program until it exits', () => {
  it('passes its input, and returns its output', async () => {
    expect(await run('process.stdin.pipe(process.stdout)', 'values')).toBe('values')
  })

  it('reports its error output if it fails', async () => {
    const failed = run('console.error("no chart"); process.exitCode = 1')
    await expect(failed).rejects.toMatchObject({
      code: 'LOCAL_PROGRAM_FAILED',
      message: `\`${process.execPath}\` cannot run the script: no chart`,
    })
    // It would repeat the output.
    await expect(failed).rejects.not.toHaveProperty('cause')
  })

  it('names it if it is not installed', async () => {
    const missing = runProgram({ program: 'windlass-no-such-program', args: [], purpose: 'start', input: '', signal })
    await expect(missing).rejects.toMatchObject({ code: 'LOCAL_PROGRAM_MISSING' })
  })
})
