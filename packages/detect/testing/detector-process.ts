import { fileURLToPath } from 'node:url'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { Program, type ProgramOptions } from '@windlass/interfaces/testing/program'

const entry = fileURLToPath(new URL('../src/main.ts', import.meta.url))

/** Starts a detector in its own process, which is killed with SIGKILL at the end of the scope at the latest. */
export async function startDetectorProcess(options: {
  readonly directory: string
  readonly config: ProgramOptions['config']
}): Promise<Program> {
  const { directory, config } = options
  const own = { dataDir: directory, apiPort: await freePort() }
  const program = new Program({ entry, directory, config: { ...config, ...own } })
  await program.start()
  return program
}
