import { systemCode } from '@windlass/errors/describe-error'

// An `import` would also evaluate all of `fetch`, which costs every command a tenth of a second of CPU.
const { Agent, request } = process.getBuiltinModule('node:http')

/** Bitcoin Core writes its data and exits only after its idle connections are closed. */
const idleMs = 1_500
const kept = new Agent({ keepAlive: true, timeout: idleMs })

/** One HTTP request to a port on loopback. */
export interface LoopbackRequest {
  readonly port: number
  readonly method: string
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string
  readonly isRepeatable?: boolean | undefined
  readonly signal: AbortSignal
}

export interface LoopbackReply {
  readonly status: number
  readonly body: string
  readonly location?: string | undefined
}

/**
 * Rejects with the reason of `signal` when it aborts, else with the system error, such as `ECONNREFUSED`.
 *
 * A kept connection could belong to the run before a restart, so only repeatable requests use one.
 */
export async function loopbackRequest(options: LoopbackRequest): Promise<LoopbackReply> {
  const { port, method, path, headers, body, isRepeatable, signal } = options
  const agent = isRepeatable ? kept : false
  signal.throwIfAborted()
  try {
    return await onLoopback(
      (host) =>
        new Promise<LoopbackReply>((resolve, reject) => {
          const outgoing = request({ host, port, method, path, headers, agent, signal }, (reply) => {
            const chunks: Buffer[] = []
            reply.on('data', (chunk: Buffer) => chunks.push(chunk))
            reply.on('error', reject)
            reply.on('end', () =>
              resolve({
                status: reply.statusCode ?? 0,
                body: Buffer.concat(chunks).toString('utf8'),
                location: reply.headers.location,
              }),
            )
          })
          outgoing.on('upgrade', (_, socket) => {
            socket.destroy()
            resolve({ status: 101, body: '' })
          })
          outgoing.on('error', reject)
          outgoing.end(body)
        }),
    )
  } catch (error) {
    signal.throwIfAborted()
    if (isRepeatable) return loopbackRequest({ ...options, isRepeatable: false })
    throw error
  }
}

/** Connects to 127.0.0.1, and to ::1 if nothing listens there: that is all that `localhost` means to some programs. */
export async function onLoopback<Result>(connect: (host: string) => Promise<Result>): Promise<Result> {
  try {
    return await connect('127.0.0.1')
  } catch (error) {
    if (systemCode(error) !== 'ECONNREFUSED') throw error
    return connect('::1').catch(() => Promise.reject(error))
  }
}
