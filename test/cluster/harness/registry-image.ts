import { randomUUID } from 'node:crypto'
import manifest from '../../../package.json' with { type: 'json' }

const names = ['node', 'detector', 'traffic', 'watcher', 'stand-in'] as const
type OwnImage = (typeof names)[number]

const manifestTypes = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
]

/**
 * Reference of an image of this repository in the registry named by REGISTRY, by digest: with a tag, a cluster could
 * run an older image that it pulled under the same tag.
 */
export async function registryImage(name: OwnImage | 'windlass'): Promise<string> {
  const registry = process.env['REGISTRY']
  if (registry === undefined) throw new Error('REGISTRY names no registry that the cluster pulls from')
  const path = `/v2/windlass/${name}/manifests/${manifest.version}`
  const reply = await head(`https://${registry}${path}`).catch(() => head(`http://${registry}${path}`))
  const digest = reply.headers.get('docker-content-digest')
  if (!reply.ok || digest === null)
    throw new Error(
      `${registry} has no windlass/${name}:${manifest.version} (${reply.status}): npm run images builds it`,
    )
  return `${registry}/windlass/${name}@${digest}`
}

/** Adds the digest that an image of Docker Hub, such as `redis:7`, has in the registry named by REGISTRY. */
export async function pinnedImage(image: string): Promise<string> {
  const [name = '', tag] = image.split(':')
  const reply = await head(
    `http://${process.env['REGISTRY']}/v2/${name.includes('/') ? name : `library/${name}`}/manifests/${tag}`,
  )
  if (!reply.ok) throw new Error(`the registry has no ${image} (${reply.status})`)
  return `${image}@${reply.headers.get('docker-content-digest')}`
}

/** The stand-in image under a tag that no node has pulled yet. */
export async function unpulledStandIn(): Promise<string> {
  const [repository = '', digest = ''] = (await registryImage('stand-in')).split('@')
  const [registry, ...path] = repository.split('/')
  const manifests = `http://${registry}/v2/${path.join('/')}/manifests`
  const found = await fetch(`${manifests}/${digest}`, { headers: { accept: manifestTypes.join(', ') } })
  const tag = `test-${randomUUID().slice(0, 8)}`
  const pushed = await fetch(`${manifests}/${tag}`, {
    method: 'PUT',
    headers: { 'content-type': found.headers.get('content-type') ?? '' },
    body: await found.text(),
  })
  if (!pushed.ok) throw new Error(`the registry does not take ${tag}: ${pushed.status} ${await pushed.text()}`)
  return `${repository}:${tag}`
}

/** The image of this repository that a reference names, if any. */
export function ownImageName(reference: string): OwnImage | undefined {
  return names.find(
    (name) => reference.endsWith(`/windlass-${name}:unbuilt`) || reference.endsWith(`/windlass/${name}:test`),
  )
}

function head(url: string): Promise<Response> {
  return fetch(url, { method: 'HEAD', headers: { accept: manifestTypes.join(', ') } })
}
