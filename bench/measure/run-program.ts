import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

interface ProgramEnd {
  readonly stdout: string
  readonly seconds: number
  /** Of all its threads; NaN unless it runs in Node.js. */
  readonly cpuSeconds: number
}

const usageReporter = new URL('report-usage.mjs', import.meta.url).href

/** Runs a program to its end. Throws with its output if it fails. */
export async function runProgram(options: {
  readonly command: string
  readonly args: readonly string[]
  readonly directory?: string
}): Promise<ProgramEnd> {
  const { command, args, directory } = options
  const reports = await mkdtemp(join(tmpdir(), 'windlass-bench-usage-'))
  const usageFile = join(reports, 'usage')
  try {
    const began = performance.now()
    const child = spawn(command, command === process.execPath ? ['--import', usageReporter, ...args] : args, {
      cwd: directory,
      env: { ...process.env, NO_COLOR: '1', WINDLASS_OBSERVE_SECONDS: '0', USAGE_REPORT: usageFile },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    let stdout = ''
    let stderr = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    const [exitCode] = await once(child, 'close')
    const seconds = (performance.now() - began) / 1000
    if (exitCode !== 0) throw new Error(`${command} ${args.join(' ')} exited with ${exitCode}:\n${stdout}${stderr}`)
    const usage = JSON.parse(await readFile(usageFile, 'utf8').catch(() => '{}')) as Partial<NodeJS.ResourceUsage>
    const { userCPUTime = Number.NaN, systemCPUTime = Number.NaN } = usage
    return { stdout, seconds, cpuSeconds: (userCPUTime + systemCPUTime) / 1e6 }
  } finally {
    await rm(reports, { recursive: true })
  }
}
