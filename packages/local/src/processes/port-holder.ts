import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { systemCode } from '@windlass/errors/describe-error'
import { loopbackRequest } from './loopback-request.ts'
import { processIds, readProc } from './process-identity.ts'

/** The process that listens on a port. Only Linux reveals which one it is. */
export interface PortHolder {
  readonly pid?: number
  /** The command line, shortened. */
  readonly command?: string
}

/** Finds the process that listens on `port` of the loopback interface; `undefined` if the port is free. */
export async function findPortHolder(port: number): Promise<PortHolder | undefined> {
  if (process.platform !== 'linux') return (await answers(port)) ? {} : undefined
  const socket = listeningSocketOf(port)
  if (socket === undefined) return undefined
  const pid = processOfSocket(socket)
  if (pid === undefined) return {}
  const words = readProc(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')) ?? 'already exited'
  return { pid, command: words.replaceAll('\0', ' ').trim().slice(0, 200) }
}

const answerTimeoutMs = 500

/** Only a refused connection shows that nothing listens. */
async function answers(port: number): Promise<boolean> {
  try {
    await loopbackRequest({ port, method: 'GET', path: '/', signal: AbortSignal.timeout(answerTimeoutMs) })
    return true
  } catch (error) {
    return systemCode(error) !== 'ECONNREFUSED'
  }
}

const listenState = '0A'

/** Inode of the socket that listens on a port of 127.0.0.1, directly or through a wildcard address. */
function listeningSocketOf(port: number): string | undefined {
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0')
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    // A host without IPv6 has no table for it.
    for (const row of readProc(() => readFileSync(table, 'utf8').split('\n').slice(1)) ?? []) {
      const [, local = '', , state, , , , , , inode] = row.trim().split(/\s+/)
      const [address = '', localPort] = local.split(':')
      if (state === listenState && localPort === hexPort && coversLoopback(address)) return inode
    }
  }
  return undefined
}

/** Addresses are in the byte order of the host: 127.0.0.1 ends in 7F if that is little-endian. */
function coversLoopback(address: string): boolean {
  return /^0+$/.test(address) || address.endsWith('7F') || address === '7F000001'
}

function processOfSocket(inode: string): number | undefined {
  const holdsSocket = (pid: number) =>
    readProc(() => readdirSync(`/proc/${pid}/fd`))?.some(
      (file) => readProc(() => readlinkSync(`/proc/${pid}/fd/${file}`)) === `socket:[${inode}]`,
    )
  return processIds().find(holdsSocket)
}
