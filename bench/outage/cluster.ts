import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { get } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { runProgram } from '../measure/run-program.ts'
import { type Benchmark, programOf } from '../measure/version.ts'

const pollMs = 50
const server = `
http.createServer(({ url }, response) => response.writeHead(url === '/' ? +process.env.STATUS : 200).end(os.hostname())).listen(8080)
process.on('SIGTERM', () => process.exit())`

/** Releases a version that returns 500 to three replicas behind Traefik, and counts its pods that a client reaches. */
export const clusterFigures: Benchmark = async ({ version, directory }) => {
  await mkdir(directory)
  const namespace = `windlass-bench-${randomUUID().slice(0, 8)}`
  const host = `${namespace}.test`
  const kubectl = async (...args: string[]) => (await runProgram({ command: 'kubectl', args, directory })).stdout.trim()
  const context = await kubectl('config', 'current-context')
  const address = await kubectl('get', 'service/traefik', '--namespace=ingress', '--output=jsonpath={.status..ip}')
  const deploy = async (status: number) => {
    const environments = { test: { target: { kubernetes: { context, namespace } } } }
    const stack = { name: 'bench', components: componentsOf(host, status), environments }
    await writeFile(join(directory, 'windlass.yaml'), JSON.stringify(stack))
    const args = [programOf(version, 'windlass'), 'deploy', '--env', 'test', '--observe', '3']
    await runProgram({ command: process.execPath, args, directory })
  }
  try {
    await deploy(200)
    const startedMs = performance.now()
    await deploy(201)
    const goodSeconds = (performance.now() - startedMs) / 1000
    const ended = Promise.allSettled([deploy(500)])
    const responses: { readonly status: number; readonly pod: string }[] = []
    do {
      const [response] = await once(get(`http://${address}`, { headers: { host } }), 'response')
      responses.push({ status: response.statusCode, pod: await text(response) })
    } while (!(await Promise.race([ended, delay(pollMs)])))
    const badPods = new Set(responses.filter(({ status }) => status === 500).map(({ pod }) => pod))
    return {
      'duration of a good release, s': goodSeconds,
      'answers 500, requests': responses.length,
      'answers 500, failed requests': responses.filter(({ status }) => status >= 400).length,
      'answers 500, pods that served': badPods.size,
    }
  } finally {
    await kubectl('delete', 'namespace', namespace, '--ignore-not-found', '--wait=false')
  }
}

function componentsOf(host: string, status: number): object {
  const api = {
    kind: 'service',
    image: 'node:24-bookworm-slim',
    args: ['node', '--eval', server],
    env: { STATUS: String(status) },
    ports: { http: 8080 },
    replicas: 3,
    healthPath: '/ready',
  }
  const ingress = {
    kind: 'ingress',
    form: 'ingress',
    class: 'traefik',
    controller: { kind: 'traefik', namespace: 'ingress', labels: { app: 'traefik' } },
    host,
    rateLimitPerSecond: 1_000,
    routes: [{ component: 'api', port: 'http' }],
  }
  return { api, ingress }
}
