import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'

const mediaType = 'application/vnd.docker.distribution.manifest.v2+json'

/**
 * A stand-in for a registry on loopback. `imageIds` maps each repository to the image that all its tags name. It serves only
 * manifests, so the engine must already have those images, or get them from `onRequest`.
 */
export async function imageRegistry(onRequest?: () => void) {
  const imageIds = new Map<string, string>()
  const server = createServer(({ url = '' }, reply) => {
    onRequest?.()
    const digest = imageIds.get(url.split('/')[2] ?? '')
    const config = { mediaType: 'application/vnd.docker.container.image.v1+json', size: 1, digest }
    const manifest = JSON.stringify({ schemaVersion: 2, mediaType, config, layers: [] })
    reply.setHeader('docker-content-digest', `sha256:${hash('sha256', manifest)}`)
    reply.writeHead(200, { 'content-type': mediaType, 'content-length': manifest.length }).end(manifest)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { host, imageIds, [Symbol.dispose]: () => server.close().closeAllConnections() }
}
