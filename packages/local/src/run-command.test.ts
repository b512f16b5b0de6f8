import { describe, expect, test } from 'vitest'
import { outputOf, runCommand, runCommandSync } from './run-command.ts'

/** Hangs, and exits with 0 on SIGTERM, as `docker exec` does. */
const hanging = ['sh', '-c', 'trap "kill \\$!; exit 0" TERM; sleep 600 & wait']

describe.each([
  ['runCommand', runCommand],
  ['runCommandSync', runCommandSync],
])('%s', (_, run) => {
  test('does not take a command that exits with 0 at its time limit for a success', async () => {
    const end = await run(hanging, { timeoutMs: 500 })
    expect(end).toMatchObject({ state: 'timed-out', ending: 'took more than 0.5 s' })
    expect(outputOf(end)).toBeUndefined()
  })

  test.each([
    [['cat'], { state: 'succeeded', stdout: 'given' }],
    [['sh', '-c', 'cat >&2; exit 2'], { state: 'failed', stderr: 'given', ending: 'exited with code 2' }],
    [['sh', '-c', 'cat; kill -9 $$'], { state: 'failed', ending: 'was ended by SIGKILL' }],
    [['no-such-program'], { state: 'missing', stdout: '' }],
    [['/'], { state: 'failed', ending: 'could not run (EACCES)' }],
  ])('reports the end of %j', async (command, expected) => {
    expect(await run(command, { input: 'given', timeoutMs: 60_000 })).toMatchObject(expected)
  })
})

test('an aborted command rejects with the reason', async () => {
  const aborting = new AbortController()
  const running = runCommand(hanging, { signal: aborting.signal })
  aborting.abort(new Error('enough'))
  await expect(running).rejects.toThrow('enough')
})
