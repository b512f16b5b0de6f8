import { readFileSync } from 'node:fs'
import { expect, inject, test } from 'vitest'
import { processesIn } from '../support/harness/home-processes.ts'
import { Reader, readGuide } from './runner/reader.ts'
import { laptopSection } from './runner/system-guide.ts'

/** Leaves the reader only Windlass, Node.js, curl and the utilities that the launcher and the templates call. */
async function restrictPath(reader: Reader): Promise<void> {
  await reader.run(`mkdir ../bin && ln -s '${process.execPath}' $(type -P sh uname readlink curl) ../bin`)
  await reader.run(`export PATH='${inject('installedBin')}:${reader.directory}/../bin'`)
}

function residentKiB(pid: number): number {
  return Number(/^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
}

test.each([
  ['xai', 3],
  ['anomaly', 1],
  ['lucid', 27],
])('the laptop part of the %s guide works as written, in under 2 GiB', async (name, replicas) => {
  const steps = readGuide(`docs/systems/${name}.md`).filter(({ section }) => section === laptopSection)
  const reader = new Reader()
  await restrictPath(reader)
  await reader.follow(steps.slice(0, -1))
  const processes = processesIn(reader.directory)
  expect(processes.length).toBeGreaterThanOrEqual(replicas)
  expect(processes.reduce((sum, pid) => sum + residentKiB(pid), 0)).toBeLessThan(2 * 2 ** 20)
  await reader.follow(steps.slice(-1))
  await expect.poll(() => processesIn(reader.directory)).toEqual([])
})
