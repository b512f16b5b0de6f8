import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { expect } from 'vitest'

const pauseMs = 50
const timeoutMs = 3_000
const steadyRequests = 40

/** Repeats a request, and records its failures and the longest time between two successes. */
export class RepeatedRequest implements Disposable {
  readonly failures: string[] = []
  successes = 0
  longestGapMs = 0
  #successesInARow = 0
  #isStopped = false

  constructor(request: (signal: AbortSignal) => Promise<void>) {
    void this.#repeat(request)
  }

  /** Waits until many requests in a row have succeeded from now on. */
  async steady(): Promise<void> {
    this.#successesInARow = 0
    await expect
      .poll(() => this.#successesInARow >= steadyRequests || this.failures.at(-1), { timeout: 240_000 })
      .toBe(true)
  }

  toString(): string {
    return `longest gap ${(this.longestGapMs / 1_000).toFixed(1)} s, ${this.failures.length} of ${this.failures.length + this.successes} failed`
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
  }

  async #repeat(request: (signal: AbortSignal) => Promise<void>): Promise<void> {
    let succeededAtMs = performance.now()
    while (!this.#isStopped) {
      try {
        await request(AbortSignal.timeout(timeoutMs))
        this.longestGapMs = Math.max(this.longestGapMs, performance.now() - succeededAtMs)
        succeededAtMs = performance.now()
        this.successes++
        this.#successesInARow++
      } catch (error) {
        this.failures.push(String(error))
        this.#successesInARow = 0
      }
      await delay(pauseMs)
    }
  }
}

/** Requests a detector's list of anomalies, which needs Redis. */
export function listsAt(address: string): RepeatedRequest {
  return new RepeatedRequest(async (signal) => {
    const response = await fetch(`http://${address}:8000/api/v1/anomalies?limit=1`, { signal })
    const text = await response.text()
    if (!response.ok) throw new Error(text)
  })
}

/** Increments a counter over one connection, without Sentinels. A value that does not grow shows that confirmed writes were lost. */
export function writesAt(address: string, password: string): RepeatedRequest & { readonly lost: () => number } {
  let socket: Socket | undefined
  let confirmed = 0
  let lost = 0
  const writes = new RepeatedRequest(async (signal) => {
    try {
      if (socket === undefined || socket.destroyed) {
        socket = connect(6379, address)
          .on('error', () => {})
          .unref()
        await send(socket, `AUTH ${password}`, signal)
      }
      const value = Number(await send(socket, 'INCR written', signal))
      lost += Math.max(0, confirmed + 1 - value)
      confirmed = value
    } catch (error) {
      socket?.destroy()
      throw error
    }
  })
  return Object.assign(writes, { lost: () => lost })
}

async function send(socket: Socket, command: string, signal: AbortSignal): Promise<string> {
  const settled = new AbortController()
  const options = { signal: AbortSignal.any([signal, settled.signal]) }
  socket.write(`${command}\r\n`)
  const closed = once(socket, 'close', options).then(() => '-the connection was closed')
  const reply = String(await Promise.race([once(socket, 'data', options), closed]).finally(() => settled.abort()))
  if (reply.startsWith('-')) throw new Error(reply)
  return reply.slice(1)
}
