import { execFileSync } from 'node:child_process'
import type { Program } from '../../../packages/interfaces/testing/program.ts'

/** Enough to overwrite small records, which a full disk allows too. */
const fullDiskBytes = 64

/**
 * From now on the files of a program cannot grow, until it has room again or is killed. The system cuts off a write at
 * this limit as it does on a full disk.
 */
export function fillDisk(program: Program): void {
  limitFiles(program, String(fullDiskBytes))
  program.note('(disk full)')
}

export function freeDisk(program: Program): void {
  limitFiles(program, 'unlimited')
  program.note('(disk free)')
}

function limitFiles({ processId }: Program, bytes: string): void {
  execFileSync('prlimit', ['--pid', String(processId), `--fsize=${bytes}:unlimited`])
}
