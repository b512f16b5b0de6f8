import { once } from 'node:events'
import { get } from 'node:http'
import { json } from 'node:stream/consumers'
import { connect } from 'node:tls'
import type { Machine } from './machine.ts'
import { validatorKey } from './programs.ts'

/* The auditor asks from outside. It uses no code of Windlass, and reads none of its files. */

interface Answer {
  readonly version?: number
  readonly schema?: number
  readonly rows?: number
  readonly key?: string
  readonly pid?: number
}

export interface Sight {
  /** Clients or the network suffer from these. */
  readonly problems: readonly string[]
  /** These versions answer through the entry. */
  readonly versions: { readonly api: number | undefined; readonly store: number | undefined }
  /** The number of rows that the store serves. */
  readonly rows: number | undefined
  readonly apiProcesses: readonly number[]
  /** The number of blocks that the validator has signed so far. */
  readonly signatures: number
}

const answerMs = 10_000

/** Looks at the system. Nothing is expected of the parts that the operator has told Windlass to stop. */
export async function look(machine: Machine, stopped: ReadonlySet<string>): Promise<Sight> {
  const { ports, files } = machine
  const [first, second] = await Promise.all([ask(ports.api, '/version'), ask(ports.api + 10, '/version')])
  // Caddy would wait for a backend that is down.
  const [api, store, validator, node, failsHandshakes] = await Promise.all([
    (first || second) && !stopped.has('api') ? ask(ports.http, '/version') : undefined,
    ask(ports.store, '/').then((direct) => (direct && files.routesToStore ? ask(ports.http, '/store') : direct)),
    ask(ports.validator, '/'),
    ask(ports.node, '/'),
    refusesHandshake(ports.https),
  ])
  const parts = { api: first && second && api, store, validator, node }
  const silent = Object.entries(parts).filter(([name, answer]) => !answer && !stopped.has(name))
  const schema = Number(machine.read('store/schema'))
  const problems = [
    ...silent.map(([name]) => `${name} does not answer`),
    first && second && first.version !== second.version && 'two versions of api answer',
    store && store.schema !== schema && `store expects the schema ${store.schema}, and its data has ${schema}`,
    validator?.key === validatorKey && node?.key === validatorKey && 'two nodes sign with one key',
    !validator && node?.key === validatorKey && 'a node signs with a copy of the key',
    failsHandshakes && !stopped.has('api') && 'no TLS handshake succeeds',
  ]
  return {
    problems: problems.filter((problem) => typeof problem === 'string'),
    versions: { api: api?.version, store: store?.version },
    rows: store?.rows,
    apiProcesses: [first, second].flatMap((answer) => answer?.pid ?? []),
    signatures: machine.read('validator/signed').split('\n').length - 1,
  }
}

async function ask(port: number, path: string): Promise<Answer | undefined> {
  const options = { host: '127.0.0.1', port, path, headers: { host: 'shop.example.org' }, agent: false }
  try {
    const request = get({ ...options, signal: AbortSignal.timeout(answerMs) }).on('error', () => undefined)
    const [reply] = await once(request, 'response')
    return (await json(reply)) as Answer
  } catch {
    return undefined
  }
}

/** A closed port means that no secure host is deployed. */
async function refusesHandshake(port: number): Promise<boolean> {
  const socket = connect({ host: '127.0.0.1', port, servername: 'secure.example.org', rejectUnauthorized: false })
  try {
    await once(socket, 'secureConnect', { signal: AbortSignal.timeout(answerMs) })
    return false
  } catch (error) {
    return Object(error).code !== 'ECONNREFUSED'
  } finally {
    socket.destroy()
  }
}
