/** Loaded before a program of Node: answers on MEMORY_PORT with its resident memory, and with what a garbage collection leaves. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { isMainThread } from 'node:worker_threads'

if (isMainThread)
  createServer((_, reply) => {
    const resident = process.memoryUsage.rss()
    // LevelDB maps its tables. Their pages count as resident, but the kernel can drop them at any time.
    const mappedFiles = 1024 * Number(/RssFile:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))[1])
    // The buffers that one collection frees are subtracted during the next.
    globalThis.gc()
    globalThis.gc()
    const { heapUsed, external } = process.memoryUsage()
    reply
      .setHeader('connection', 'close')
      .end(JSON.stringify({ resident, 'mapped files': mappedFiles, heap: heapUsed, external }))
  })
    .listen(Number(process.env.MEMORY_PORT), '127.0.0.1')
    .unref()
