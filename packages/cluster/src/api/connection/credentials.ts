import { readFile } from 'node:fs/promises'
import type { RequestOptions } from 'node:https'
import { type ConnectionOptions, getCACertificates } from 'node:tls'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { KubeCluster, KubeContext, KubeUser } from './kubeconfig.ts'
import { type PluginRun, runLoginPlugin } from './login-plugin.ts'

/** Headers and TLS settings that authenticate a request to the API server. */
export interface Credentials {
  readonly headers: Readonly<Record<string, string | string[]>>
  readonly tls: Pick<ConnectionOptions, 'ca' | 'cert' | 'key' | 'servername' | 'rejectUnauthorized'>
}

/**
 * Returns credentials that are valid now: token files change, and plugin credentials expire. `refused` are the
 * credentials that the server has just refused; a login plugin is then run again.
 */
export type CredentialSource = (refused?: Credentials) => Promise<Credentials>

/**
 * The credentials of a context, as kubectl sends them. Throws `CLUSTER_CREDENTIALS` if a file or plugin has none.
 *
 * The deprecated `auth-provider`, which login plugins replaced, is left to the Kubernetes client library. Loading that
 * library takes a second and 80 MB.
 */
export async function credentialSource(
  context: KubeContext,
  environment: NodeJS.ProcessEnv,
  signal: AbortSignal,
): Promise<CredentialSource> {
  const { cluster, user } = context
  const authority = await readAuthority(cluster)
  const tls = omitEmpty<Credentials['tls']>({
    ca: context.server.protocol === 'https:' ? (authority ?? publicAuthorities()) : undefined,
    servername: cluster['tls-server-name'],
    rejectUnauthorized: cluster['insecure-skip-tls-verify'] === true ? false : undefined,
  })
  const login = await loginOf(context, { environment, signal, authority })
  const impersonation = impersonationOf(user)
  return async (refused) => {
    const { authorization, cert, key } = await login(refused)
    const headers = authorization === undefined ? impersonation : { ...impersonation, authorization }
    return { headers, tls: { ...tls, cert, key } }
  }
}

/** Reads the certificate authority of a cluster; `undefined` if its entry has none. */
export function readAuthority(cluster: KubeCluster): Promise<Buffer | undefined> {
  return secretSource(cluster['certificate-authority'], decoded(cluster['certificate-authority-data']))()
}

/** Client authentication, without impersonation. */
interface Login {
  readonly authorization?: string | undefined
  readonly cert?: Buffer | string | undefined
  readonly key?: Buffer | string | undefined
}

type LoginSource = (refused?: Credentials) => Promise<Login>

async function loginOf(
  context: KubeContext,
  options: Pick<PluginRun, 'environment' | 'signal'> & { readonly authority: Buffer | undefined },
): Promise<LoginSource> {
  const { cluster, user } = context
  const { exec } = user
  // Like kubectl, never send credentials unencrypted.
  if (context.server.protocol === 'http:') return async () => ({})
  // The login plugin runs only if the user entry has no other credentials.
  const isGiven = (['token', 'tokenFile', 'username', 'client-certificate', 'client-certificate-data'] as const).some(
    (field) => user[field] !== undefined,
  )
  if (isGiven) return givenLogin(user)
  if (exec !== undefined)
    return pluginLogin({ ...options, plugin: exec, cluster: describedCluster(cluster, options.authority) })
  return user['auth-provider'] === undefined ? givenLogin(user) : providerLogin(context)
}

/** Rereads the files for each request, since other programs renew them. */
function givenLogin(user: KubeUser): LoginSource {
  const { username, password = '' } = user
  const token = secretSource(user.tokenFile, user.token === undefined ? undefined : Buffer.from(user.token))
  const cert = secretSource(user['client-certificate'], decoded(user['client-certificate-data']))
  const key = secretSource(user['client-key'], decoded(user['client-key-data']))
  return async () => {
    const bearer = (await token())?.toString('utf8').trim()
    const basic = username === undefined ? undefined : Buffer.from(`${username}:${password}`).toString('base64')
    return {
      authorization: bearer === undefined ? basic && `Basic ${basic}` : `Bearer ${bearer}`,
      cert: await cert(),
      key: await key(),
    }
  }
}

/**
 * Rereads a file on each call. If it cannot be read, for example while it is replaced, returns its last content, or
 * `initial` before the first successful read.
 */
function secretSource(path: string | undefined, initial: Buffer | undefined): () => Promise<Buffer | undefined> {
  let last = initial
  return async () => {
    if (path === undefined) return last
    try {
      last = await readFile(path)
    } catch (error) {
      if (last === undefined) throw noCredentials(`cannot read ${path}`, error)
    }
    return last
  }
}

/** One plugin run serves all requests until its credentials expire or are refused. */
function pluginLogin(options: PluginRun): LoginSource {
  let run: Promise<Login & { readonly expiresMs: number }> | undefined
  const start = async () => {
    const { token, expirationTimestamp, ...pair } = await runLoginPlugin(options)
    return {
      authorization: token && `Bearer ${token}`,
      cert: pair.clientCertificateData,
      key: pair.clientKeyData,
      expiresMs: expirationTimestamp ? Date.parse(expirationTimestamp) : Number.POSITIVE_INFINITY,
    }
  }
  return async (refused) => {
    const before = run
    const present = await before?.catch(mayFail())
    const isRefused =
      refused !== undefined &&
      refused.headers['authorization'] === present?.authorization &&
      refused.tls.cert === present?.cert
    const isValid = present !== undefined && present.expiresMs > Date.now() && !isRefused
    // Another request may have started the plugin in the meantime.
    if (!isValid && run === before) run = start()
    return (run ?? start()) as Promise<Login>
  }
}

/** The cluster entry in the form that login plugins receive. */
function describedCluster(cluster: KubeCluster, authority: Buffer | undefined): Readonly<Record<string, unknown>> {
  const { server, extensions } = cluster
  const config = extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension
  return {
    server,
    'tls-server-name': cluster['tls-server-name'],
    'insecure-skip-tls-verify': cluster['insecure-skip-tls-verify'] || undefined,
    'certificate-authority-data': authority?.toString('base64'),
    'proxy-url': cluster['proxy-url'],
    'disable-compression': cluster['disable-compression'] || undefined,
    config,
  }
}

/** Credentials from the deprecated `auth-provider`. */
async function providerLogin(context: KubeContext): Promise<LoginSource> {
  const { KubeConfig } = await import('@kubernetes/client-node')
  const config = new KubeConfig()
  config.loadFromFile(context.source.path)
  const user = config.getUser(context.source.userName ?? '') ?? { name: 'anonymous' }
  config.loadFromClusterAndUser(
    { name: context.source.clusterName, server: context.server.href, skipTLSVerify: true },
    user,
  )
  return async () => {
    const options: RequestOptions = {}
    try {
      await config.applyToHTTPSOptions(options)
    } catch (error) {
      throw noCredentials(`the auth-provider of ${context.name} returned none`, error)
    }
    const given = Object.entries({ ...options.headers }).find(([name]) => name.toLowerCase() === 'authorization')
    return { authorization: given === undefined ? undefined : String(given[1]) }
  }
}

/** Impersonation headers: the API server treats the request as another user's. */
function impersonationOf(user: KubeUser): Credentials['headers'] {
  const extra = Object.entries(user['as-user-extra'] ?? {}).map(([key, values]) => {
    const bytes = Buffer.from(key).toString('latin1')
    const escaped = bytes.replaceAll(
      /[^\w!#$&'*+.^`|~-]/g,
      (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`,
    )
    return [`impersonate-extra-${escaped}`, values]
  })
  const { as: name, 'as-uid': uid, 'as-groups': groups } = user
  const identity = { 'impersonate-user': name, 'impersonate-uid': uid, 'impersonate-group': groups }
  return omitEmpty({ ...identity, ...Object.fromEntries(extra) })
}

/** Certificate authorities that this host trusts. By default, Node uses only its own list. */
export function publicAuthorities(): string {
  return [...new Set([...getCACertificates('default'), ...getCACertificates('system')])].join('\n')
}

function decoded(data: string | undefined): Buffer | undefined {
  return data === undefined ? undefined : Buffer.from(data, 'base64')
}

function noCredentials(why: string, cause: unknown): CodedError {
  return new CodedError('CLUSTER_CREDENTIALS', `There are no credentials for the cluster: ${why}.`, {
    hint: 'Log in to the cluster again, then check with `kubectl auth whoami`.',
    cause,
  })
}
