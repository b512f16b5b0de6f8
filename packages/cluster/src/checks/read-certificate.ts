import { once } from 'node:events'
import { type ConnectionOptions, connect } from 'node:tls'

interface ServedCertificate {
  readonly fromMs: number
  readonly toMs: number
  /** Why clients would refuse it. Undefined if it is trusted. */
  readonly fault: string | undefined
}

const handshakeMs = 10_000

/** Reads the certificate that a server presents. It sends nothing, so it accepts any. Throws if there is no handshake. */
export async function readCertificate(
  server: Pick<ConnectionOptions, 'host' | 'port' | 'servername' | 'ca'>,
  signal: AbortSignal,
): Promise<ServedCertificate> {
  const socket = connect({ ...server, rejectUnauthorized: false, timeout: handshakeMs })
  socket.once('timeout', () => socket.destroy(new Error('no response')))
  try {
    await once(socket, 'secureConnect', { signal })
    const { valid_from, valid_to } = socket.getPeerCertificate()
    const fault = socket.authorized ? undefined : String(socket.authorizationError)
    return { fromMs: Date.parse(valid_from), toMs: Date.parse(valid_to), fault }
  } finally {
    socket.on('error', () => undefined).destroy()
  }
}
