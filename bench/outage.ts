/**
 * How long a client gets no answer from a single replica, in a good release and in one whose new version exits at once.
 * `routed` has two replicas behind Caddy, and a version that is ready but answers 500. `KINDS` selects among `program`, `compose`,
 * `routed` and `side-by-side`, which is like `routed` with one replica and runs only if it is named. So does `cluster`.
 */

import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { freePort, freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { localPort } from '../packages/stack/src/replicas.ts'
import { runProgram } from './measure/run-program.ts'
import { type Benchmark, programOf } from './measure/version.ts'
import { clusterFigures } from './outage/cluster.ts'

const pollMs = 20
const serverOf = (answer: string) => `
http.createServer((_, reply) => reply.end('${answer}')).listen(process.env.WINDLASS_HTTP_PORT)
process.on('SIGTERM', () => process.exit())`

/** Returns the files of a project that runs a script, by name. */
type Project = (script: string, port: number) => Readonly<Record<string, object>>

const projects: Readonly<Record<string, Project>> = {
  program(script, port) {
    const api = { kind: 'service', run: [process.execPath, '-e', script], ports: { http: port }, healthPath: '/' }
    return { 'windlass.yaml': { name: 'bench', components: { api } } }
  },
  compose(script, port) {
    const api = {
      image: 'docker.io/library/node:24-bookworm-slim',
      restart: 'always',
      command: ['node', '-e', script],
      environment: { WINDLASS_HTTP_PORT: '8080' },
      ports: [`127.0.0.1:${port}:8080`],
    }
    const name = `bench-${port}`
    return {
      'windlass.yaml': { name, components: { site: { kind: 'compose' } } },
      'compose.yaml': { name, services: { api } },
    }
  },
}

export const measure: Benchmark = async (options) => {
  const figures: Record<string, number> = {}
  for (const [kind, project] of Object.entries(projects)) {
    if (process.env['KINDS']?.includes(kind) === false) continue
    const { good, bad } = await outagesOf(project, { ...options, directory: join(options.directory, kind) })
    figures[`${kind}: good release, s`] = good
    figures[`${kind}: exits at once, s`] = bad
    figures[`${kind}: ratio`] = bad / good
  }
  for (const [kind, settings] of Object.entries(routedSettings)) {
    // An earlier version does not know the setting.
    if (!(process.env['KINDS']?.includes(kind) ?? kind === 'routed')) continue
    const measured = await routedFigures(settings, { ...options, directory: join(options.directory, kind) })
    for (const [name, value] of Object.entries(measured)) figures[`${kind}: ${name}`] = value
  }
  if (process.env['KINDS']?.includes('cluster')) {
    const measured = await clusterFigures({ ...options, directory: join(options.directory, 'cluster') })
    for (const [name, value] of Object.entries(measured)) figures[`cluster: ${name}`] = value
  }
  return figures
}

const routedSettings = { routed: { replicas: 2 }, 'side-by-side': { replace: 'side-by-side' } }

async function routedFigures(settings: object, { version, directory }: Parameters<Benchmark>[0]) {
  const [port, http, https] = [await freePortRange(localPort(1, 1)), await freePort(), await freePort()]
  const windlass = (...words: readonly string[]) =>
    runProgram({ command: process.execPath, args: [programOf(version, 'windlass'), ...words], directory })
  const release = async (status: number, ...words: readonly string[]) => {
    const script = serverOf('').replace(
      '(_, reply) => reply',
      `({ url }, reply) => reply.writeHead(url === '/' ? ${status} : 200)`,
    )
    const api = {
      kind: 'service',
      run: [process.execPath, '-e', script],
      ...settings,
      ports: { http: port },
      healthPath: '/ready',
    }
    const listen = { address: '127.0.0.1', http, https }
    const entry = { kind: 'ingress', host: 'localhost', listen, routes: [{ component: 'api', port: 'http' }] }
    await writeFile(join(directory, 'windlass.yaml'), JSON.stringify({ name: 'bench', components: { api, entry } }))
    await windlass(...words)
  }
  await mkdir(directory)
  try {
    await release(200, 'up', '--detach')
    const startedMs = performance.now()
    await release(201, 'deploy', '--observe', '3')
    const goodSeconds = (performance.now() - startedMs) / 1000
    const ended = Promise.allSettled([release(500, 'deploy', '--observe', '3')])
    const results: boolean[] = []
    do
      results.push(
        await fetch(`http://localhost:${http}`).then(
          ({ ok }) => ok,
          () => false,
        ),
      )
    while (!(await Promise.race([ended, delay(pollMs)])))
    const { status } = JSON.parse((await windlass('history', '3', '--json')).stdout).release
    if (status !== 'rolled-back') throw new Error(`The bad release is ${status}.`)
    return {
      'duration of a good release, s': goodSeconds,
      'answers 500, requests': results.length,
      'answers 500, failed requests': results.filter((isGood) => !isGood).length,
    }
  } finally {
    await windlass('down', '--yes', '--volumes')
  }
}

async function outagesOf(project: Project, { version, directory }: Parameters<Benchmark>[0]) {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}`
  const windlass = (...words: readonly string[]) =>
    runProgram({ command: process.execPath, args: [programOf(version, 'windlass'), ...words], directory })
  const release = async (script: string, ...words: readonly string[]) => {
    for (const [name, content] of Object.entries(project(script, port)))
      await writeFile(join(directory, name), JSON.stringify(content))
    await windlass(...words)
  }
  const outageOf = async (script: string) => {
    const seconds = await longestGapSeconds(url, release(script, 'deploy', '--observe', '3'))
    if ((await answerOf(url)) !== 'second')
      throw new Error(`The good version does not serve:\n${(await windlass('history')).stdout}`)
    return seconds
  }
  await mkdir(directory)
  try {
    await release(serverOf('first'), 'up', '--detach')
    const good = await outageOf(serverOf('second'))
    const bad = await outageOf('throw new Error("typo")')
    const { status } = JSON.parse((await windlass('history', '3', '--json')).stdout).release
    if (status !== 'rolled-back') throw new Error(`The bad release is ${status}.`)
    return { good, bad }
  } finally {
    await windlass('down', '--yes', '--volumes')
  }
}

/** Returns the longest time without an answer until a change has succeeded or failed. */
async function longestGapSeconds(url: string, change: Promise<void>): Promise<number> {
  const ended = Promise.allSettled([change])
  let answeredMs = performance.now()
  let longestMs = 0
  do {
    const answer = await answerOf(url)
    longestMs = Math.max(longestMs, performance.now() - answeredMs)
    if (answer !== undefined) answeredMs = performance.now()
  } while (!(await Promise.race([ended, delay(pollMs)])))
  return longestMs / 1000
}

function answerOf(url: string): Promise<string | undefined> {
  return fetch(url, { signal: AbortSignal.timeout(1_000) })
    .then((response) => response.text())
    .catch(() => undefined)
}
