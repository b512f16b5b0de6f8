import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { portStride } from '@windlass/interfaces/quantities'
import { listFiles, readFileIfPresent, writeFileAtomic } from '../../files/atomic-file.ts'
import type { Home } from '../../files/home.ts'

/** This file exists from the end of a process until its successor on that port is ready, or gets clients anyway. */
export const startingMark = (port: number | string) => `port-${port}.starting`

/** This file exists while the clients of a port go to the spare slot of its replica. It contains the id of the set. */
export const movedMark = (port: number) => `port-${port}.moved`

export function withholdClients(home: Home, port: number): void {
  writeFileAtomic(join(home.status, startingMark(port)), '', { durable: false })
}

export function areClientsWithheld(home: Home, port: number): boolean {
  return existsSync(join(home.status, startingMark(port)))
}

export function admitClients(home: Home, port: number): void {
  deleteOwn(join(home.status, startingMark(port)))
}

/** Sends the clients of a set to these ports of its spare slot. Without ports, they return to the first slot. */
export function redirectToSpare(home: Home, id: string, sparePorts: readonly number[]): void {
  const desired = sparePorts.map((port) => movedMark(port - portStride))
  const present = listFiles(home.status).filter(
    (file) => file.endsWith('.moved') && readFileIfPresent(join(home.status, file)) === id,
  )
  for (const mark of desired)
    if (!present.includes(mark)) writeFileAtomic(join(home.status, mark), id, { durable: true })
  for (const mark of present) if (!desired.includes(mark)) deleteOwn(join(home.status, mark))
}

/** Returns the port that Caddy dials for the port of a route. */
export function dialledPort(home: Home, port: number): number {
  return existsSync(join(home.status, movedMark(port))) ? port + portStride : port
}
