/** Time from the failed gate of a service that crashes at its start until its old version answers, beside a chain with blocks of 12 s. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'

export const usesFixedPorts = true

/** The server answers with the time at which it began to listen. */
const server = `let sinceMs
require('node:http')
  .createServer((_, reply) => reply.end(String(sinceMs)))
  .listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1', () => (sinceMs = Date.now()))
`
const components = {
  node: { kind: 'chain', replicas: 1, consensus: { blockTimeSeconds: 12 } },
  api: {
    kind: 'service',
    run: [process.execPath, 'server.js'],
    ports: { http: 8090 },
    healthPath: '/',
    needs: ['node'],
  },
}

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const windlass = (...words: readonly string[]) =>
    runProgram({ command: process.execPath, args: [programOf(version, 'windlass'), ...words], directory })
  writeFileSync(join(directory, 'windlass.yaml'), JSON.stringify({ name: 'bench', components }))
  writeFileSync(join(directory, 'server.js'), server)
  try {
    await windlass('up', '--detach')
    writeFileSync(join(directory, 'server.js'), 'throw new Error("typo")\n')
    await windlass('deploy').catch(() => undefined)
    const { release } = JSON.parse((await windlass('history', '2', '--json')).stdout)
    if (release.status !== 'rolled-back') throw new Error(`The release is ${release.status}.`)
    const answer = await fetch('http://127.0.0.1:8090', { signal })
    return {
      'failed gate until the old version listens, s': (Number(await answer.text()) - release.failure.atMs) / 1000,
    }
  } finally {
    await windlass('down', '--yes', '--volumes')
  }
}
