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
  /** Without a digest, only TLS protects the bytes. */
  readonly hasDigest: boolean

  /** Receives the size before the first byte, if the server tells it. */
  readonly onSize: (bytes: number) => void
  readonly report: Report
}

/**
 * Yields the bytes at a URL. It continues after a cut connection or a partial response, unless the file was replaced meanwhile.
 * Mirrors give the same file different ETags, so these are ignored if a digest will verify the result.
 */
export async function* download(options: Download): AsyncGenerator<Buffer> {
  const { report } = options
  const transfer = new Transfer(options)
  for (let failures = 0; ; failures++) {
    try {
      for await (const chunk of transfer.nextPart()) {
        failures = 0
        yield chunk
      }
      if (transfer.isComplete) return
    } catch (error) {
      if (error instanceof DataProblem) throw error
      const { message, code } = error as NodeJS.ErrnoException
      const reason = `${message || code}, after ${sizeText(transfer.receivedBytes)}`
      if (failures >= (transfer.receivedBytes === 0 ? mostAttempts.first : mostAttempts.later)) throw failed(reason)
      report(`continuing the download: ${reason}`)
      await delay(Math.min(longestPauseMs, 250 * 2 ** failures))
    }
  }
}

/** The progress of one file over several requests. */
class Transfer {
  readonly #download: Download
  receivedBytes = 0
  /** Zero while the size is unknown. */
  #totalBytes = 0
  #version: string | undefined

  constructor(download: Download) {
    this.#download = download
  }

  get isComplete(): boolean {
    return this.receivedBytes >= this.#totalBytes
  }

  /** Requests the rest of the file, and yields the bytes of the response that are new. */
  async *nextPart(): AsyncGenerator<Buffer> {
    const { url, hasDigest, report } = this.#download
    const offset = this.receivedBytes
    const range: Record<string, string> = { range: `bytes=${offset}-` }
    if (this.#version) range['if-range'] = this.#version
    const response = await request(new URL(url), { range, needsTls: !hasDigest && url.startsWith('https:') })
    let position = this.#accept(response)
    const total = this.#totalBytes > 0 ? ` of ${sizeText(this.#totalBytes)}` : ''
    for await (const chunk of response as AsyncIterable<Buffer>) {
      const fresh = chunk.subarray(Math.max(0, this.receivedBytes - position))
      position += chunk.length
      if (fresh.length === 0) continue
      this.receivedBytes += fresh.length
      report(`received ${sizeText(this.receivedBytes)}${total}`)
      yield fresh
    }
    if (!this.isComplete && this.receivedBytes === offset) throw new Error('the server has sent only a part')
  }

  /** Checks that a response continues the same file without a gap, and returns the position of its first byte. */
  #accept(response: IncomingMessage): number {
    const { firstByte, fileBytes } = extentOf(response)
    if (this.receivedBytes === 0) {
      this.#totalBytes = fileBytes
      this.#version = this.#download.hasDigest ? undefined : versionOf(response)
      this.#download.onSize(fileBytes)
    }
    const hasOtherSize = this.#totalBytes > 0 && fileBytes > 0 && fileBytes !== this.#totalBytes
    const hasOtherVersion = this.#version !== undefined && (versionOf(response) ?? this.#version) !== this.#version
    if (hasOtherSize || hasOtherVersion) {
      response.destroy()
      throw new DataProblem(
        `The publisher has replaced the archive during the download, after ${sizeText(this.receivedBytes)}.`,
        'Run the command again, if possible with an address that names one snapshot instead of the latest. If mirrors share the address, pass --sha256.',
      )
    }
    if (firstByte > this.receivedBytes) {
      response.destroy()
      throw new Error('the server has sent the wrong range')
    }
    this.#totalBytes ||= fileBytes
    return firstByte
  }
}

/** Returns where a response starts, and the size of the whole file, or 0 if that is unknown. A server without ranges starts again. */
function extentOf({ headers }: IncomingMessage): { readonly firstByte: number; readonly fileBytes: number } {
  const range = /^bytes (\d+)-\d+\/(\d*)/.exec(headers['content-range'] ?? '')
  if (range === null) return { firstByte: 0, fileBytes: Number(headers['content-length'] ?? 0) }
  return { firstByte: Number(range[1]), fileBytes: Number(range[2]) }
}

/** `If-Range` takes no weak ETag. */
function versionOf({ headers }: IncomingMessage): string | undefined {
  return headers.etag?.startsWith('"') ? headers.etag : headers['last-modified']
}

interface Wanted {
  readonly range: Readonly<Record<string, string>>
  readonly needsTls: boolean
}

async function request(url: URL, wanted: Wanted, redirects = 0): Promise<IncomingMessage> {
  if (wanted.needsTls && url.protocol !== 'https:')
    throw new DataProblem(
      `The address leads to plain HTTP at ${url.host}.`,
      'Pass the digest of the archive with --sha256.',
    )
  const headers = { 'user-agent': 'windlass', ...wanted.range }
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const asked = (url.protocol === 'https:' ? getHttps : getHttp)(url, { headers, timeout: silenceMs }, resolve)
    asked.on('error', reject).on('timeout', () => asked.destroy(new Error('the server is silent')))
  })
  const { statusCode = 0 } = response
  if (statusCode === 200 || statusCode === 206) return response
  response.destroy()
  const { location } = response.headers
  if (location !== undefined && redirects < mostRedirects) return request(new URL(location, url), wanted, redirects + 1)
  const answer = `${url.host} answers with HTTP ${statusCode}`
  throw statusCode >= 500 || statusCode === 408 || statusCode === 429 ? new Error(answer) : failed(answer)
}

function failed(reason: string): DataProblem {
  return new DataProblem(`The download has failed: ${reason}.`, 'Check the address, and run the command again.')
}
