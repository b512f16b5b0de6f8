import { spawnSync } from 'node:child_process'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { startServer } from './started-server.ts'
import { temporaryDirectory } from './temporary-directory.ts'

/** Reason to skip tests that start their own servers; `undefined` if Redis is installed. */
export const noRedisServer =
  spawnSync('redis-server', ['--version']).error === undefined ? undefined : 'redis-server is not installed'

export const masterName = 'anomalies'

export interface RedisGroup extends AsyncDisposable {
  /** Address of the initial master. */
  readonly masterUrl: string
  readonly sentinel: { readonly host: string; readonly port: number }
  crashMaster(): void
  freezeMaster(): void
}

interface SingleRedis extends AsyncDisposable {
  readonly url: string
  /** Stops the process, which then answers nothing and closes nothing. */
  freeze(): void
}

interface ServerOptions {
  readonly directory: string
  readonly port: number
  readonly settings: readonly string[]
  readonly arguments?: readonly string[]
  /** Output of the server when it is ready. */
  readonly ready: RegExp
}

/** Starts a master, a replica and a Sentinel that monitors both, all with the same password. */
export async function startRedisGroup({ password }: { readonly password: string }): Promise<RedisGroup> {
  await using started = new AsyncDisposableStack()
  const { path } = started.use(await temporaryDirectory())
  const [masterPort, replicaPort, sentinelPort] = [await freePort(), await freePort(), await freePort()]
  const start = async (options: Omit<ServerOptions, 'directory'>) =>
    started.use(await startRedisServer({ ...options, directory: join(path, `${options.port}`) }))
  const common = [`requirepass "${password}"`]
  const data = [...common, `masterauth "${password}"`, 'save ""']
  const master = await start({ port: masterPort, settings: data, ready: /Ready to accept connections/ })
  await start({
    port: replicaPort,
    settings: [...data, `replicaof 127.0.0.1 ${masterPort}`],
    ready: /MASTER <-> REPLICA sync: Finished with success/,
  })
  await start({
    port: sentinelPort,
    arguments: ['--sentinel'],
    settings: [
      ...common,
      `sentinel monitor ${masterName} 127.0.0.1 ${masterPort} 1`,
      `sentinel auth-pass ${masterName} "${password}"`,
      `sentinel down-after-milliseconds ${masterName} 500`,
    ],
    // Printed when the Sentinel has discovered the replica.
    ready: /\+slave/,
  })
  const running = started.move()
  return {
    masterUrl: `redis://127.0.0.1:${masterPort}`,
    sentinel: { host: '127.0.0.1', port: sentinelPort },
    crashMaster: () => void master.process.kill('SIGKILL'),
    freezeMaster: () => void master.process.kill('SIGSTOP'),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

/** Starts a single server with these settings and returns its address. */
export async function startRedis(settings: readonly string[]): Promise<SingleRedis> {
  await using started = new AsyncDisposableStack()
  const { path } = started.use(await temporaryDirectory())
  const port = await freePort()
  const directory = join(path, `${port}`)
  const server = started.use(
    await startRedisServer({ directory, port, settings, ready: /Ready to accept connections/ }),
  )
  const running = started.move()
  return {
    url: `redis://127.0.0.1:${port}`,
    freeze: () => void server.process.kill('SIGSTOP'),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

async function startRedisServer(options: ServerOptions): ReturnType<typeof startServer> {
  const { directory, port, settings, ready } = options
  await mkdir(directory)
  const file = join(directory, 'redis.conf')
  await writeFile(file, [`port ${port}`, 'bind 127.0.0.1', `dir ${directory}`, ...settings, ''].join('\n'))
  return startServer({ command: 'redis-server', arguments: [file, ...(options.arguments ?? [])], ready })
}
