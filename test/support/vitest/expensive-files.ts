import type { Reporter, TestModule } from 'vitest/node'

declare module 'vitest' {
  interface TaskMeta {
    /** The CPU time of a test file and of the processes that it started, as measure-file.ts records it. */
    cpuSeconds?: number
  }
}

const namedFiles = 10

/** Names the files of a run that took the most CPU time. Their duration would depend on what ran beside them. */
export const expensiveFiles: Reporter = {
  onTestRunEnd(modules: readonly TestModule[]): void {
    const lines = modules
      .map((module) => ({ name: module.relativeModuleId, seconds: module.meta().cpuSeconds ?? 0 }))
      .filter(({ seconds }) => seconds > 0)
      .toSorted((a, b) => b.seconds - a.seconds)
      .slice(0, namedFiles)
      .map(({ name, seconds }) => `${seconds.toFixed(1).padStart(7)} s  ${name}\n`)
    if (lines.length > 0) process.stdout.write(`\nThese files took the most CPU time:\n${lines.join('')}`)
  },
}
