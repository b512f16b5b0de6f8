import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import type { Surroundings } from '../../../support/harness/running-command.ts'

interface Kubeconfig {
  readonly clusters: readonly { readonly name: string; readonly cluster: { readonly server: string } }[]
  readonly contexts: readonly { readonly name: string; readonly context: { readonly cluster: string } }[]
  readonly 'current-context': string
}

export interface ClosableWay extends AsyncDisposable {
  /** Environment for a command that reaches the API server through this relay. */
  readonly surroundings: Surroundings
  /** Closes all connections and accepts no new ones. */
  close(): void
}

/** A relay to the cluster under test, like a tunnel, that can be closed while all other clients stay connected. */
export async function closableWay(): Promise<ClosableWay> {
  const kubeconfig: Kubeconfig = parse(await readFile(process.env['KUBECONFIG'] ?? '', 'utf8'))
  const [context] = kubeconfig.contexts.filter(({ name }) => name === kubeconfig['current-context'])
  const [reached] = kubeconfig.clusters.filter(({ name }) => name === context?.context.cluster)
  const { hostname, port } = new URL(reached?.cluster.server ?? '')

  const sockets = new Set<Socket>()
  const relay = createServer((near) => {
    const far = connect({ host: hostname, port: Number(port || 443) })
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from)
      from.pipe(to)
      // If one socket fails or closes, close the other too.
      from.on('error', () => to.destroy()).on('close', () => sockets.delete(from) && to.destroy())
    }
  })
  relay.listen(0, '127.0.0.1')
  await once(relay, 'listening')

  // The certificate of every API server covers this name, which pods in the cluster use.
  const cluster = { 'tls-server-name': 'kubernetes.default.svc', ...reached?.cluster }
  const server = `https://127.0.0.1:${(relay.address() as AddressInfo).port}`
  const directory = await mkdtemp(join(tmpdir(), 'windlass-way-'))
  const file = join(directory, 'config')
  const clusters = [{ ...reached, cluster: { ...cluster, server } }]
  await writeFile(file, JSON.stringify({ ...kubeconfig, clusters }), { mode: 0o600 })

  const close = () => {
    relay.close()
    for (const socket of sockets) socket.destroy()
  }
  return {
    surroundings: { environment: { KUBECONFIG: file } },
    close,
    async [Symbol.asyncDispose]() {
      close()
      await rm(directory, { recursive: true })
    },
  }
}
