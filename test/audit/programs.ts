/* These are the programs of the audited system. They take their version and their fault from variables. */

/** With the fault `deaf` it passes its probe and drops every other request. To `redirect` its probe is no fault. */
export const apiProgram = `
const { VERSION, FAULT, WINDLASS_HTTP_PORT } = process.env
if (FAULT === 'crash') process.exit(1)
require('http').createServer(({ url, socket }, reply) => {
  if (url === '/ready') return reply.writeHead(FAULT === 'redirect' ? 302 : 200, { location: '/version' }).end()
  if (FAULT === 'deaf') return socket.destroy()
  if (url !== '/version') return reply.writeHead(401).end()
  reply.end(JSON.stringify({ version: Number(VERSION), pid: process.pid }))
}).listen(WINDLASS_HTTP_PORT, '127.0.0.1')
`

/** A service notes its start and its orderly end. */
const notedRun = `
const note = (event) => require('fs').appendFileSync('/data/runs', event + '\\n')
process.on('SIGTERM', () => {
  note('ended')
  process.exit()
})
note('started')
`

/** The store migrates its data when it starts, and refuses data with a newer schema. */
export const storeProgram = `
const { readFileSync, writeFileSync } = require('fs')
const { VERSION, SCHEMA, FAULT } = process.env
if (FAULT === 'crash' || Number(readFileSync('/data/schema', 'utf8')) > Number(SCHEMA)) process.exit(1)
writeFileSync('/data/schema', SCHEMA)
${notedRun}
require('http').createServer((_, reply) => {
  reply.end(JSON.stringify({ version: Number(VERSION), schema: Number(SCHEMA), rows: Number(readFileSync('/data/rows', 'utf8')) }))
}).listen(8080)
`

export const validatorKey = 'A1'.repeat(20)
export const nodeKey = 'B2'.repeat(20)
const blockMs = 500

/** The node's height follows the clock. With the key of the validator, it notes a signature for each block. */
export const nodeProgram = `
const { appendFileSync, readFileSync } = require('fs')
const key = readFileSync('/data/key', 'utf8')
const power = key === '${validatorKey}' ? 10 : 0
const head = () => Math.floor(Date.now() / ${blockMs})
if (power > 0) setInterval(() => appendFileSync('/data/signed', head() + '\\n'), ${blockMs})
${notedRun}
require('http').createServer(({ url }, reply) => {
  const height = Number(url.slice(1)) || head()
  reply.end(JSON.stringify({ height, hash: 'block-' + height, network: 'audit', key, power, total: 100 }))
}).listen(8080)
`

const facts = {
  head: { get: '/', height: 'height', hash: 'hash' },
  hash: { get: '/{height}', value: 'hash' },
  network: { get: '/', value: 'network' },
  validators: { get: '/', value: 'total' },
  power: { get: '/', value: 'power', id: 'key' },
}

/** A stack file describes the chain of these nodes so. */
export const nodeChain = { facts, port: 8080, blockSeconds: blockMs / 1_000, observeBlocks: 1, quorum: 'none' }
