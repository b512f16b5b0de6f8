/** How long `health` takes for an entry with 30 routes. It needs `caddy` on the PATH. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { type Benchmark, programOf } from './measure/version.ts'

const routeCount = 30
const calls = 10
/** Requests that were sent one after the other would add 30 times this. */
const answerMs = 50
const program = `require('http')
  .createServer((_, reply) => setTimeout(() => reply.end(), ${answerMs}))
  .listen(process.env.WINDLASS_HTTP_PORT, '127.0.0.1')`

export const measure: Benchmark = async ({ version, directory }) => {
  const port = await freePortRange(2)
  const routes = Array.from({ length: routeCount }, (_, index) => ({
    path: `/${index}`,
    component: 'web',
    port: 'http',
  }))
  const components = {
    web: { kind: 'service', run: [process.execPath, '-e', program], ports: { http: port }, healthPath: '/' },
    entry: { kind: 'ingress', host: 'shop.example.test', listen: { address: '127.0.0.1', http: port + 1 }, routes },
  }
  await writeFile(join(directory, 'windlass.yaml'), JSON.stringify({ name: 'shop', components }))
  const windlass = (...words: string[]) =>
    promisify(execFile)(process.execPath, [programOf(version, 'windlass'), ...words], { cwd: directory })
  try {
    await windlass('up', '--detach')
    // This fills the compile cache of the command.
    await windlass('health')
    const beganMs = performance.now()
    for (let call = 0; call < calls; call++) await windlass('health')
    return { 'seconds for health of 30 routes': (performance.now() - beganMs) / calls / 1_000 }
  } finally {
    await windlass('down', '--yes', '--volumes')
  }
}
