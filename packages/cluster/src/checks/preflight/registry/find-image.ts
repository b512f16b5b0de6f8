import type { ISecret } from 'kubernetes-models/v1'
import { z } from 'zod'

/** The real source of a host's images, as configured in the registry mirrors of the nodes. */
export interface RegistryMirror {
  /** `docker.io`, or `*` for all hosts without a mirror of their own. */
  readonly host: string
  /** `http://registry.example.com:5000`: plain HTTP only if the URL says so. */
  readonly url: string
}

export type FoundImage =
  | { readonly state: 'found'; readonly digest: string | undefined }
  | { readonly state: 'missing' }
  /** The registry does not accept the available credentials. */
  | { readonly state: 'denied' }
  /** The registry could not be asked from here; the nodes of the cluster may be able to. */
  | { readonly state: 'unknown'; readonly reason: string }

const manifestTypes = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ')

const patienceMs = 10_000

/** Like {@link askRegistry}, for the machines of a cluster, which may have a login of their cloud. */
export async function findImage(options: Parameters<typeof askRegistry>[0]): Promise<FoundImage> {
  const found = await askRegistry(options)
  const isUnsure = found.state === 'denied' && isOfCloud(parseImageReference(options.image).host)
  return isUnsure ? { state: 'unknown', reason: cloudDenial } : found
}

/**
 * Checks whether a registry has an image by requesting its manifest. Rejects only with the reason of `signal`.
 *
 * Source: the OCI distribution specification, "Pulling manifests", and the token authentication of distribution.
 */
export async function askRegistry(options: {
  readonly image: string
  readonly mirrors: readonly RegistryMirror[]
  readonly credentials: readonly RegistryCredential[]
  readonly signal: AbortSignal
}): Promise<FoundImage> {
  const { image, mirrors, credentials, signal } = options
  const { host, repository, version } = parseImageReference(image)
  const url = `${registryUrl(host, mirrors)}/v2/${repository}/manifests/${version}`
  try {
    const bounded = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
    const ask = (login: Readonly<Record<string, string>> = {}) =>
      fetch(url, { method: 'HEAD', headers: { accept: manifestTypes, ...login }, signal: bounded })
    const reply = await ask()
    if (reply.status !== 401) return judge(reply)
    const challenge = reply.headers.get('www-authenticate')
    const own = credentialsFor(credentials, host, repository)
    let found: FoundImage = { state: 'denied' }
    // After a refusal, a kubelet tries the next credentials.
    for (const basic of own.length > 0 ? own : [undefined]) {
      const authorized = await authorize(challenge, basic, bounded)
      found =
        authorized.state === 'granted' ? judge(await ask({ authorization: authorized.authorization })) : authorized
      if (found.state === 'found') break
    }
    return found
  } catch (error) {
    signal.throwIfAborted()
    const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
    return { state: 'unknown', reason: cause instanceof Error ? cause.message : String(cause) }
  }
}

const cloudDenial = 'it denies the credentials of this machine; machines of its cloud have their own'

/** Registries that nodes of the same cloud log in to by themselves. */
function isOfCloud(host: string): boolean {
  return /(^|\.)(gcr\.io|pkg\.dev)$|\.azurecr\.(io|cn|us)$|\.ecr\.[^.]+\.(amazonaws\.com(\.cn)?|on\.aws)$/.test(host)
}

function judge(reply: Response): FoundImage {
  if (reply.ok) return { state: 'found', digest: reply.headers.get('docker-content-digest') ?? undefined }
  if (reply.status === 404) return { state: 'missing' }
  if (reply.status === 401 || reply.status === 403) return { state: 'denied' }
  return { state: 'unknown', reason: `it answers ${reply.status}` }
}

function registryUrl(host: string, mirrors: readonly RegistryMirror[]): string {
  const mirror =
    mirrors.find((candidate) => candidate.host === host) ?? mirrors.find((candidate) => candidate.host === '*')
  if (mirror !== undefined) return mirror.url.replace(/\/$/, '')
  return `https://${host === 'docker.io' ? 'registry-1.docker.io' : host}`
}

type Authorized = { readonly state: 'granted'; readonly authorization: string } | FoundImage

/** Answers a registry's authentication challenge. Only a refusal is `denied`: a token service may be overloaded. */
async function authorize(
  challenge: string | null,
  basic: string | undefined,
  signal: AbortSignal,
): Promise<Authorized> {
  // A registry that offers several kinds of login is asked for a token.
  const [, scheme = '', rest = ''] =
    /(?:^|, *)(bearer) +(.*)$/is.exec(challenge ?? '') ?? /^(\w+)\s+(.*)$/s.exec(challenge ?? '') ?? []
  if (scheme.toLowerCase() === 'basic')
    return basic === undefined ? { state: 'denied' } : { state: 'granted', authorization: `Basic ${basic}` }
  const fields: Record<string, string | undefined> = Object.fromEntries(
    [...rest.matchAll(/(\w+)="([^"]*)"/g)].map(([, name, value]) => [name, value]),
  )
  const { realm, ...parameters } = fields
  if (scheme.toLowerCase() !== 'bearer' || realm === undefined)
    return { state: 'unknown', reason: `it requires an unsupported kind of login (${challenge})` }
  const url = new URL(realm)
  for (const [name, value] of Object.entries(parameters)) if (value !== undefined) url.searchParams.set(name, value)
  const reply = await fetch(url, { headers: basic === undefined ? {} : { authorization: `Basic ${basic}` }, signal })
  if (reply.status === 401 || reply.status === 403) return { state: 'denied' }
  if (!reply.ok) return { state: 'unknown', reason: `its token service answers ${reply.status}` }
  const { token, access_token: accessToken } = (await reply.json()) as { token?: string; access_token?: string }
  return { state: 'granted', authorization: `Bearer ${token ?? accessToken}` }
}

/**
 * Reads an image reference, with the defaults that every runtime fills in: `docker.io`, `library/redis`, and as version
 * the digest if there is one, otherwise the tag.
 */
export function parseImageReference(reference: string) {
  const [named = '', digest] = reference.split('@', 2)
  const [, path = named, tag = 'latest'] = /^(.+):([^:/]+)$/.exec(named) ?? []
  const [first = '', ...rest] = path.split('/')
  const hasHost = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost')
  const host = hasHost ? first : 'docker.io'
  const repository = hasHost ? rest.join('/') : path
  const isOfficial = host === 'docker.io' && !repository.includes('/')
  return { host, repository: isOfficial ? `library/${repository}` : repository, version: digest ?? tag }
}

/** A `Basic` credential and the images it is for. */
export interface RegistryCredential {
  /** `registry.example.com:5000/team`, `*.example.com` */
  readonly key: string
  readonly basic: string
}

const authsSchema = z.record(
  z.string(),
  z.looseObject({ auth: z.string().optional(), username: z.string().optional(), password: z.string().optional() }),
)
const configSchema = z.looseObject({ auths: authsSchema })

/** The credentials in pull secrets. Unreadable secrets count as empty. */
export function registryCredentials(secrets: readonly Pick<ISecret, 'data'>[]): readonly RegistryCredential[] {
  return secrets.flatMap(({ data }) =>
    Object.entries(authsOf(data)).flatMap(([address, { auth, username, password = '' }]) => {
      const basic = auth || (username && Buffer.from(`${username}:${password}`).toString('base64'))
      return basic ? [{ key: keyOf(address), basic }] : []
    }),
  )
}

/**
 * The credentials that a kubelet tries for an image, in its order: the most specific key first. Each part of a host may
 * have wildcards; a path is a prefix of the image's path.
 *
 * Source: `URLsMatch` and `BasicDockerKeyring` in k8s.io/kubernetes/pkg/credentialprovider.
 */
export function credentialsFor(
  credentials: readonly RegistryCredential[],
  host: string,
  repository: string,
): readonly string[] {
  const found = credentials
    .filter(({ key }) => {
      const [pattern = '', ...path] = key.split('/')
      return matches(pattern, host) && repository.startsWith(path.join('/'))
    })
    .toSorted((a, b) => (a.key < b.key ? 1 : a.key > b.key ? -1 : 0))
  return [...new Set(found.map(({ basic }) => basic))]
}

function matches(pattern: string, host: string): boolean {
  const parts = pattern.split('.')
  const wanted = host.split('.')
  return parts.length === wanted.length && parts.every((part, index) => wildcard(part).test(wanted[index] ?? ''))
}

/** `*` and `?` match within one part of a host. */
function wildcard(part: string): RegExp {
  const escaped = part.replaceAll(/[\\^$.+()[\]{}|]/g, '\\$&')
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`)
}

/** Secrets of the older type `kubernetes.io/dockercfg` contain only the entries. */
function authsOf(data: ISecret['data']): z.infer<typeof authsSchema> {
  const { '.dockerconfigjson': config, '.dockercfg': older } = data ?? {}
  try {
    const content: unknown = JSON.parse(Buffer.from(config ?? older ?? '', 'base64').toString('utf8'))
    return config === undefined ? authsSchema.parse(content) : configSchema.parse(content).auths
  } catch {
    return {}
  }
}

/** Keys may be URLs of the API: `https://index.docker.io/v1/`. */
function keyOf(address: string): string {
  const [host = '', ...path] = address.replace(/^https?:\/\//, '').split('/')
  const own = /^v[12]$/.test(path[0] ?? '') ? path.slice(1) : path
  const name = host === 'index.docker.io' || host === 'registry-1.docker.io' ? 'docker.io' : host
  return [name, ...own].join('/').replace(/\/$/, '')
}
