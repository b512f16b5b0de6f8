/** A node whose height follows the clock. It takes another branch while the file `fork` is in its data directory. */
export const forkingNode = `
const { WINDLASS_DATA_DIR: data = '/data', WINDLASS_RPC_PORT: port = 8545, HOST = '127.0.0.1' } = process.env
require('http').createServer(({ url }, reply) => {
  const height = Number(url.slice(1)) || Math.floor(Date.now() / 500)
  reply.end(JSON.stringify({ height, hash: height + '-' + require('fs').existsSync(data + '/fork'), node: data.at(-1) }))
}).listen(port, HOST)
process.on('SIGTERM', () => process.exit())
`

export const forkingChain = {
  kind: 'chain',
  client: 'custom',
  facts: { head: { get: '/', height: 'height', hash: 'hash' }, hash: { get: '/{height}', value: 'hash' } },
  replicas: 3,
  blockSeconds: 0.5,
  signs: false,
}
