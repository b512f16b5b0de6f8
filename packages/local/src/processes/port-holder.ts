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
  const socket = listeningAddresses(port).find(({ scope }) => scope !== 'other')?.inode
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

/** A socket that listens: on loopback, on all addresses, or on another one. */
interface ListeningAddress {
  readonly inode: string
  readonly scope: 'loopback' | 'all' | 'other'
}

/** The sockets that listen on a port, in the network of this process or of the one with the directory `proc`; only on Linux. */
export function listeningAddresses(port: number, proc = '/proc'): ListeningAddress[] {
  const hexPort = port.toString(16).toUpperCase().padStart(4, '0')
  // A host without IPv6 has no table for it.
  const rows = ['tcp', 'tcp6'].flatMap(
    (table) => readProc(() => readFileSync(`${proc}/net/${table}`, 'utf8').split('\n')) ?? [],
  )
  return rows.flatMap((row) => {
    const [, local = '', , state, , , , , , inode = ''] = row.trim().split(/\s+/)
    const [address = '', localPort] = local.split(':')
    return state === listenState && localPort === hexPort ? [{ inode, scope: scopeOf(address) }] : []
  })
}

/** Addresses are in the byte order of the host: if that is little-endian, 127.0.0.1 ends in 7F and ::1 in 01000000. */
function scopeOf(address: string): ListeningAddress['scope'] {
  if (/^0+$/.test(address)) return 'all'
  return /7F$|^7F000001$|^0{24}(01000000|00000001)$/.test(address) ? 'loopback' : 'other'
}

function processOfSocket(inode: string): number | undefined {
  const holdsSocket = (pid: number) =>
    readProc(() => readdirSync(`/proc/${pid}/fd`))?.some(
      (file) => readProc(() => readlinkSync(`/proc/${pid}/fd/${file}`)) === `socket:[${inode}]`,
    )
  return processIds().find(holdsSocket)
}
