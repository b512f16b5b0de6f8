/**
 * Connects the beacon node of Lodestar with those of a private network, again and again: it gets a new identity at each
 * start, so that no fixed address would find it.
 */
const script = `
process.once('SIGTERM', () => process.exit())
const nodes = process.argv.slice(1).map((at) => at.split(/[:/]/))
// Nodes that an autoscaler adds are not in the list.
const [[, ownPort] = nodes[0]] = nodes.splice(Number(process.env.WINDLASS_ORDINAL), 1)
const ask = async (host, port, path, method) =>
  (await fetch('http://' + host + ':' + port + '/eth/v1/' + path, { method, signal: AbortSignal.timeout(5000) })).json()
setInterval(async () => {
  for (const [host, port, peerPort] of nodes)
    try {
      const { peer_id: id } = (await ask(host, port, 'node/identity')).data
      const { data: peers } = await ask('127.0.0.1', ownPort, 'node/peers?state=connected')
      const at = (/[a-z]/.test(host) ? '/dns4/' : '/ip4/') + host + '/tcp/' + peerPort
      if (!peers.some(({ peer_id }) => peer_id === id))
        await ask('127.0.0.1', ownPort, 'lodestar/connect_peer?peerId=' + id + '&multiaddr=' + at, 'POST')
    } catch {}
}, 4000)`

/** The arguments of Node.js that do so. Each node is its host, the port of its beacon API, and that for peers. */
export function joinPeers(nodes: readonly string[]): readonly string[] {
  return ['--eval', script, ...nodes]
}
