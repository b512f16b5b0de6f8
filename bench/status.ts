/** CPU time of `status`, `health` and a `deploy` with nothing to do, for a chain, a job and a service on this machine. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const repetitions = 3
const server = `require('node:http').createServer((_, reply) => reply.end()).listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')\n`

export const measure: Benchmark = async ({ version, directory }) => {
  const windlass = (...words: readonly string[]) =>
    runProgram({ command: process.execPath, args: [programOf(version, 'windlass'), ...words], directory })
  await writeFile(join(directory, 'server.js'), server)
  await writeFile(join(directory, 'windlass.yaml'), JSON.stringify(stackAt(await freePortRange(5))))
  try {
    await windlass('up', '--detach')
    const figures: Record<string, number> = {}
    for (const command of ['status', 'health', 'deploy']) {
      // The first run fills the compile cache.
      await windlass(command)
      let seconds = 0
      for (let run = 0; run < repetitions; run++) seconds += (await windlass(command)).cpuSeconds
      figures[`CPU time of ${command}, ms`] = (1000 * seconds) / repetitions
    }
    return figures
  } finally {
    await windlass('down', '--yes', '--volumes')
  }
}

function stackAt(port: number): object {
  const node = {
    kind: 'chain',
    replicas: 1,
    ports: { p2p: port, rpc: port + 1, ws: port + 2, metrics: port + 3 },
    consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 2 },
    config: { mining: { maxHashesPerSecond: 500 } },
  }
  const api = { kind: 'service', run: [process.execPath, 'server.js'], ports: { http: port + 4 }, healthPath: '/' }
  return { name: 'bench', components: { node, once: { kind: 'job', run: ['date'] }, api } }
}
