import { createHash } from 'node:crypto'
import { get as getHttp, type IncomingMessage } from 'node:http'
import { get as getHttps } from 'node:https'
import { setTimeout as delay } from 'node:timers/promises'
import { DataProblem, type Report, sizeText } from './task.ts'

const silenceMs = 60_000
/** Attempts in a row that bring no new byte. A download that has begun is worth about ten minutes of them. */
const mostAttempts = { first: 5, later: 25 }
const longestPauseMs = 30_000
const mostRedirects = 10

interface Download {
  readonly url: string
  readonly sha256?: string | undefined
  /** Receives the size before the first byte, if the server tells it. */
  readonly onSize: (bytes: number) => void
  readonly report: Report
}

/** The bytes at a URL. It continues where a connection was cut, and throws at the end if their digest is another one. */
export async function* download({ url, sha256, onSize, report }: Download): AsyncGenerator<Buffer> {
  const hash = createHash('sha256')
  let received = 0
  let total = 0
  for (let failures = 0; ; failures++) {
    try {
      const response = await request(new URL(url), received)
      // A server without ranges starts again.
      let position = Number(/^bytes (\d+)-/.exec(response.headers['content-range'] ?? '')?.[1] ?? 0)
      if (received === 0) {
        total = Number(response.headers['content-length'] ?? 0)
        onSize(total)
      }
      for await (const chunk of response as AsyncIterable<Buffer>) {
        const fresh = chunk.subarray(Math.max(0, received - position))
        position += chunk.length
        if (fresh.length === 0) continue
        failures = 0
        received += fresh.length
        hash.update(fresh)
        report(`received ${sizeText(received)}${total > 0 ? ` of ${sizeText(total)}` : ''}`)
        yield fresh
      }
      if (received >= total) break
      throw new Error('the server has sent only a part')
    } catch (error) {
      if (error instanceof DataProblem) throw error
      const { message, code } = error as NodeJS.ErrnoException
      const reason = `${message || code}, after ${sizeText(received)}`
      if (failures >= (received === 0 ? mostAttempts.first : mostAttempts.later)) throw failed(reason)
      report(`continuing the download: ${reason}`)
      await delay(Math.min(longestPauseMs, 250 * 2 ** failures))
    }
  }
  const digest = hash.digest('hex')
  if (sha256 !== undefined && digest !== sha256)
    throw new DataProblem(
      `The archive has the SHA-256 digest ${digest}, not ${sha256}.`,
      'It is damaged, or its publisher has replaced it. Check --sha256, or use another archive.',
    )
}

async function request(url: URL, offset: number, redirects = 0): Promise<IncomingMessage> {
  const headers = { 'user-agent': 'windlass', range: `bytes=${offset}-` }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const asked = (url.protocol === 'https:' ? getHttps : getHttp)(url, { headers, timeout: silenceMs }, resolve)
    asked.on('error', reject).on('timeout', () => asked.destroy(new Error('the server is silent')))
  })
  const { statusCode = 0 } = response
  if (statusCode === 200 || statusCode === 206) return response
  response.destroy()
  const { location } = response.headers
  if (location !== undefined && redirects < mostRedirects) return request(new URL(location, url), offset, redirects + 1)
  const answer = `${url.host} answers with HTTP ${statusCode}`
  throw statusCode >= 500 || statusCode === 429 ? new Error(answer) : failed(answer)
}

function failed(reason: string): DataProblem {
  return new DataProblem(`The download has failed: ${reason}.`, 'Check the address, and run the command again.')
}
