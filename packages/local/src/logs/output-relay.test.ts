import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, readlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { temporaryHome } from '../../testing/stored-home.ts'
import { groupOf, processIds, readProc } from '../processes/process-identity.ts'
import { openOutput } from './output-relay.ts'

/** Starts a shell that ends at its first failed write, and runs the commands that it is sent. */
function startShell(logPath: string) {
  using output = openOutput(logPath)
  const shell = spawn('sh', ['-e'], { stdio: ['pipe', ...output.descriptors] })
  onTestFinished(() => void shell.kill('SIGKILL'))
  const exited = once(shell, 'exit')
  const pipe = readProc(() => readlinkSync(`/proc/self/fd/${output.descriptors[0]}`))
  const { relayed } = output
  return {
    relays: () => processIds().filter((pid) => readProc(() => readlinkSync(`/proc/${pid}/fd/0`)) === pipe),
    async finish(commands: string): Promise<number> {
      shell.stdin?.end(commands)
      const [[code]] = await Promise.all([exited, relayed])
      return code
    },
  }
}

const newLog = () => join(temporaryHome().logs, 'api-0.log')

test('a log has all output in order, also what a program writes to /dev/stderr', async () => {
  const log = newLog()
  expect(await startShell(log).finish('echo one; echo two >/dev/stderr; printf three')).toBe(0)
  expect(readFileSync(log, 'utf8')).toBe('one\ntwo\nthree')
})

test('a program neither fails nor waits if its log takes nothing', async (context) => {
  context.skip(!existsSync('/dev/full'), 'needs /dev/full')
  expect(await startShell('/dev/full').finish('seq 200000')).toBe(0)
})

test.for(['cat', 'shell', 'both'])('a program goes on after a kill of its relay: %s', async (victim, context) => {
  context.skip(process.platform !== 'linux', 'needs /proc')
  const log = newLog()
  const program = startShell(log)
  await expect.poll(program.relays).toHaveLength(2)
  const victims = program.relays().filter((pid) => victim !== (groupOf(pid) === pid ? 'cat' : 'shell'))
  for (const pid of victims) process.kill(pid, 'SIGKILL')
  expect(await program.finish('seq 200000')).toBe(0)
  expect(readFileSync(log, 'utf8').endsWith('\n199999\n200000\n')).toBe(true)
  expect(program.relays()).toEqual([])
})

test('a relay takes less than 5 MB', async (context) => {
  context.skip(process.platform !== 'linux', 'needs /proc')
  const program = startShell(newLog())
  await expect.poll(program.relays).toHaveLength(2)
  const sizesKiB = program
    .relays()
    .map((pid) => Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1]))
  expect(sizesKiB.reduce((sum, size) => sum + size)).toBeLessThan(5_000)
})
