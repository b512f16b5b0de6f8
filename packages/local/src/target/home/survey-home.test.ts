import { expect, test } from 'vitest'
import { CpuMeter } from './survey-home.ts'

test('measures the CPU usage of a process since the last call', () => {
  const meter = new CpuMeter()
  const startedMs = performance.now()
  expect(meter.read(process.pid, startedMs)).toBeUndefined()
  const { user, system } = process.cpuUsage()
  const usedMs = () => (process.cpuUsage().user + process.cpuUsage().system - user - system) / 1_000
  while (usedMs() < 100);
  const atMs = performance.now()
  const expected = (usedMs() / (atMs - startedMs)) * 1_000
  // The system counts in hundredths of a second.
  expect(Math.abs((meter.read(process.pid, atMs) ?? 0) - expected)).toBeLessThan(expected * 0.25)
  expect(meter.read(2 ** 30, atMs)).toBeUndefined()
})
