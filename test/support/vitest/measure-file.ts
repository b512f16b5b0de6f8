import { afterAll, TestRunner } from 'vitest'
import { usedCpuSeconds } from './cpu-time.ts'

// Vitest runs this before it loads each test file, and the hook after those of the file.
const { file } = TestRunner.getCurrentSuite()
const beforeSeconds = usedCpuSeconds()

afterAll(() => {
  file.meta.cpuSeconds = usedCpuSeconds() - beforeSeconds
})
