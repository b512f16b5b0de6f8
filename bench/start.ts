/** Time from `windlass up stacks/local.yaml` until its gates have passed, on a new chain and again on the same one. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { type Benchmark, programOf, type Version } from './measure/version.ts'

export const usesFixedPorts = true

export const measure: Benchmark = async ({ version, directory, signal }) => ({
  'new chain, s': await secondsToStart(version, directory, signal),
  'existing chain, s': await secondsToStart(version, directory, signal),
})

async function secondsToStart(version: Version, home: string, signal: AbortSignal): Promise<number> {
  const beganMs = performance.now()
  const words = ['up', join(version.root, 'stacks/local.yaml'), '--home', home]
  const child = spawn(process.execPath, [programOf(version, 'windlass'), ...words], {
    stdio: ['ignore', 'pipe', 'inherit'],
    signal,
    killSignal: 'SIGINT',
  })
  const exited = once(child, 'exit')
  let seconds: number | undefined
  for await (const line of createInterface({ input: child.stdout })) {
    if (
      seconds !== undefined ||
      !/gates passed|^Release \d+ (is verified|is ready|has passed its gates|is complete)/.test(line)
    )
      continue
    seconds = (performance.now() - beganMs) / 1000
    child.kill('SIGINT')
  }
  await exited
  if (seconds === undefined) throw new Error('windlass up ended before its gates had passed')
  return seconds
}
