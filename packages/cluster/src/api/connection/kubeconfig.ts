import { readFile } from 'node:fs/promises'
import { isIPv6 } from 'node:net'
import { dirname, resolve, sep } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { decodeText } from '@windlass/interfaces/decode-text'
import { parseAllDocuments } from 'yaml'
import { z } from 'zod'
import { type LoginPlugin, pluginSchema } from './login-plugin.ts'

const haveOwnNames = (entries: readonly { readonly name: string }[]) =>
  new Set(entries.map(({ name }) => name)).size === entries.length

/** Named entries. Only the ones that a context uses are checked further, as by kubectl. */
const entriesSchema = z
  .array(z.looseObject({ name: z.string() }))
  .refine(haveOwnNames, 'two entries have the same name')
  .nullish()

/** In YAML 1.1, `yes` and `on` are booleans too. */
const booleanSchema = z.union([z.boolean(), z.stringbool({ truthy: ['yes', 'on'], falsy: ['no', 'off'] })])

const clusterSchema = z.object({
  server: z.string().min(1),
  'certificate-authority': z.string().optional(),
  'certificate-authority-data': z.string().optional(),
  'tls-server-name': z.string().optional(),
  'insecure-skip-tls-verify': booleanSchema.optional(),
  'proxy-url': z.string().optional(),
  'disable-compression': booleanSchema.optional(),
  extensions: z.array(z.looseObject({ name: z.string(), extension: z.unknown() })).nullish(),
})

const userSchema = z.object({
  'client-certificate': z.string().optional(),
  'client-certificate-data': z.string().optional(),
  'client-key': z.string().optional(),
  'client-key-data': z.string().optional(),
  token: z.string().optional(),
  tokenFile: z.string().optional(),
  username: z.string().optional(),
  password: z.string().optional(),
  as: z.string().optional(),
  'as-uid': z.string().optional(),
  'as-groups': z.array(z.string()).nullish(),
  'as-user-extra': z.record(z.string(), z.array(z.string())).nullish(),
  exec: z.unknown().optional(),
  'auth-provider': z.unknown().optional(),
})

const contextSchema = z.looseObject({ cluster: z.string(), user: z.string().optional() })

const kubeconfigSchema = z.looseObject({
  apiVersion: z.literal('v1').nullish(),
  kind: z.literal('Config').nullish(),
  clusters: entriesSchema,
  users: entriesSchema,
  contexts: entriesSchema,
})

export type KubeCluster = z.infer<typeof clusterSchema>
export type KubeUser = Omit<z.infer<typeof userSchema>, 'exec'> & { readonly exec?: LoginPlugin }

/** One context of a kubeconfig. Its file paths are absolute. */
export interface KubeContext {
  readonly name: string
  readonly server: URL
  readonly cluster: KubeCluster
  readonly user: KubeUser
  /** Name of the user that the context refers to, if no file defines it. */
  readonly missingUser?: string | undefined
  /** The same context for a library that reads kubeconfigs itself. */
  readonly source: { readonly path: string; readonly clusterName: string; readonly userName: string | undefined }
}

/**
 * Reads the context `name` from kubeconfig files as kubectl does: for each entry, the first file that defines it wins,
 * and missing files are skipped. If no file defines the context `in-cluster`, it is the ServiceAccount of the pod that
 * this process runs in. Throws `CLUSTER_KUBECONFIG_INVALID` and `CLUSTER_CONTEXT_UNKNOWN`.
 */
export async function readKubeContext(
  paths: readonly string[],
  name: string,
  environment: NodeJS.ProcessEnv,
): Promise<KubeContext> {
  const configs = (await Promise.all(paths.map(readKubeconfig))).filter((config) => config !== undefined)
  const entryOf = (section: 'contexts' | 'clusters' | 'users', wanted: string | undefined) =>
    configs
      .flatMap((config) => config[section].map((entry) => ({ entry, path: config.path })))
      .find(({ entry }) => entry.name === wanted)
  const withContext = entryOf('contexts', name)
  const pod = podContext(environment)
  if (withContext === undefined && name === pod?.name) return pod
  if (withContext === undefined) {
    const known = configs.flatMap(({ contexts }) => contexts.map((candidate) => candidate.name))
    const files = paths.join(', ')
    const message =
      known.length === 0
        ? `${files} has no contexts, but this environment needs ${name}.`
        : `${files} has no context named ${name}. It has ${known.join(', ')}.`
    const here = pod === undefined ? '' : ` \`${pod.name}\` is the ServiceAccount of this pod.`
    throw new CodedError('CLUSTER_CONTEXT_UNKNOWN', message, {
      hint: `Set the context of the environment to an existing one, or KUBECONFIG to another file.${here}`,
    })
  }
  const context = checked(contextSchema, withContext, withContext.entry['context'])
  const withCluster = entryOf('clusters', context.cluster)
  if (withCluster === undefined)
    throw invalid(paths.join(', '), `context ${name} refers to the cluster ${context.cluster}, which is not defined`)
  const cluster = checked(clusterSchema, withCluster, withCluster.entry['cluster'])
  const withUser = entryOf('users', context.user)
  const user = checked(userSchema, withUser ?? withCluster, withUser?.entry['user'] ?? {})
  const userPath = withUser?.path ?? withCluster.path
  const settings = {
    cluster: absolute(withoutEmpty(cluster), withCluster.path, ['certificate-authority']),
    user: userOf(withoutEmpty(user), userPath),
  }
  const contradiction = contradictionIn(settings)
  if (contradiction !== undefined) throw invalid(userPath, contradiction)
  return {
    name,
    server: serverUrl(cluster, withCluster.path),
    ...settings,
    // Like kubectl, go on without credentials. Some tools write an empty name for a cluster without a login.
    missingUser: withUser === undefined && context.user ? context.user : undefined,
    source: { path: userPath, clusterName: context.cluster, userName: context.user },
  }
}

/** Access from a pod to the API server of its own cluster. */
function podContext({ KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port }: NodeJS.ProcessEnv) {
  if (!host || !port) return undefined
  const directory = '/var/run/secrets/kubernetes.io/serviceaccount'
  const server = new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`)
  return {
    name: 'in-cluster',
    server,
    cluster: { server: server.origin, 'certificate-authority': `${directory}/ca.crt` },
    user: { tokenFile: `${directory}/token` },
    source: { path: directory, clusterName: '', userName: undefined },
  }
}

function checked<Schema extends z.ZodType>(schema: Schema, { path }: { readonly path: string }, entry: unknown) {
  const parsed = schema.safeParse(entry)
  if (parsed.success) return parsed.data
  throw invalid(path, z.prettifyError(parsed.error))
}

/** Reads a file as kubectl does: in UTF-8, or in UTF-16 as PowerShell writes it; in YAML 1.1, and only the first document. */
async function readKubeconfig(path: string) {
  let text: string
  try {
    text = decodeText(await readFile(path))
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined
    throw invalid(path, 'it cannot be read', error)
  }
  const [document] = parseAllDocuments(text, { merge: true, uniqueKeys: false })
  const [error] = document?.errors ?? []
  if (error !== undefined) throw invalid(path, 'it is not valid YAML', error)
  const { clusters, users, contexts } = checked(kubeconfigSchema, { path }, document?.toJS() ?? {})
  return { path, clusters: clusters ?? [], users: users ?? [], contexts: contexts ?? [] }
}

function invalid(path: string, why: string, cause?: unknown): CodedError {
  return new CodedError('CLUSTER_KUBECONFIG_INVALID', `The kubeconfig ${path} cannot be used: ${why}.`, {
    hint: 'Correct it, or create it again with the tools of your cluster. `kubectl` rejects it too.',
    cause,
  })
}

/** An address without a scheme uses plain HTTP. */
function serverUrl({ server }: KubeCluster, path: string): URL {
  const url = URL.parse(/^https?:\/\//i.test(server) ? server : `http://${server}`)
  if (url === null || server.includes('://') !== /^https?:/i.test(server))
    throw invalid(path, `the server ${server} is not an address of the form https://host:6443`)
  url.search = ''
  return url
}

/** Paths in a kubeconfig are relative to its own directory. */
function absolute<Entry extends Record<string, unknown>>(
  entry: Entry,
  file: string,
  fields: readonly (keyof Entry & string)[],
): Entry {
  const paths = fields.flatMap((field) => {
    const path = entry[field]
    return typeof path === 'string' && path !== '' ? [[field, resolve(dirname(file), path)] as const] : []
  })
  return { ...entry, ...Object.fromEntries(paths) }
}

/** Drops empty settings: they count as unset. */
function withoutEmpty<Entry extends object>(entry: Entry): Entry {
  return Object.fromEntries(Object.entries(entry).filter(([, value]) => value !== '' && value !== null)) as Entry
}

/** A plugin command without a directory is looked up in `PATH`. */
function userOf({ exec, ...rest }: z.infer<typeof userSchema>, path: string): KubeUser {
  const user = absolute(rest, path, ['client-certificate', 'client-key', 'tokenFile'])
  if (exec === undefined) return user
  const parsed = pluginSchema.safeParse(exec)
  if (!parsed.success) throw invalid(path, `its login plugin: ${z.prettifyError(parsed.error)}`)
  const plugin = parsed.data
  return { ...user, exec: plugin.command.includes(sep) ? absolute(plugin, path, ['command']) : plugin }
}

/** Describes the first combination of settings that kubectl refuses. */
function contradictionIn({ cluster, user }: Pick<KubeContext, 'cluster' | 'user'>): string | undefined {
  const has = (field: keyof KubeUser & string) => user[field] !== undefined
  const authority = cluster['certificate-authority-data'] ?? cluster['certificate-authority']
  if (authority !== undefined && cluster['insecure-skip-tls-verify'] === true)
    return 'insecure-skip-tls-verify cannot be combined with a certificate authority'
  if (cluster['certificate-authority-data'] !== undefined && cluster['certificate-authority'] !== undefined)
    return 'certificate-authority and certificate-authority-data cannot be combined'
  for (const field of ['client-certificate', 'client-key'] as const)
    if (has(field) && has(`${field}-data`)) return `${field} and ${field}-data cannot be combined`
  const hasCertificate = has('client-certificate') || has('client-certificate-data')
  if (hasCertificate && !has('client-key') && !has('client-key-data')) return 'client-certificate needs a client-key'
  if (has('token') && (has('username') || has('password'))) return 'token and username cannot be combined'
  if (!has('as') && (has('as-uid') || has('as-groups') || has('as-user-extra')))
    return 'as-uid, as-groups and as-user-extra need a user to impersonate, in `as`'
  if (has('exec') && has('auth-provider')) return 'exec and auth-provider cannot be combined'
  return undefined
}
