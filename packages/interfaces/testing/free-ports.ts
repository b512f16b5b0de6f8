import { randomInt } from 'node:crypto'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * Below 30303, which the shipped stacks use, and below the ephemeral port range: the system could give a port from there
 * to any connection.
 */
const lowest = 13_000
const highest = 30_000
const blockSize = 50
/** The block from which ports are given: the next one, and the end of the block. */
let next = 0
let end = 0
/** See {@link claimBlock}. */
const claims: Socket[] = []

/** The first of `count` consecutive ports that are free, and that no other test gets, in this process or another. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    if (next + count > end) {
      const first = await claimBlock()
      next = first
      end = first + blockSize
    }
    const first = next
    next += count
    if ((await takenPorts(range(first, count))).length === 0) return first
  }
}

/**
 * Claims a block of ports until this process ends, with a UDP socket on its first port: other tests then choose another
 * block, and the programs under test use TCP.
 */
async function claimBlock(): Promise<number> {
  for (;;) {
    const port = lowest + blockSize * randomInt((highest - lowest) / blockSize)
    const claim = createSocket('udp4')
    try {
      await once(claim.bind(port, '127.0.0.1'), 'listening')
      claims.push(claim.unref())
      return port
    } catch {
      claim.close()
    }
  }
}

export function freePort(): Promise<number> {
  return freePortRange(1)
}

/** The subset of `ports` that is in use. */
export async function takenPorts(ports: readonly number[]): Promise<readonly number[]> {
  const taken: number[] = []
  for (const port of ports) if (!(await isFree(port))) taken.push(port)
  return taken
}

export function range(first: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => first + index)
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer()
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening')
    server.close()
    await once(server, 'close')
    return true
  } catch {
    return false
  }
}
