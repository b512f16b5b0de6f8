import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { isatty } from 'node:tty'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import { parse } from 'yaml'
import { z } from 'zod'

const versionSchema = z.enum(['client.authentication.k8s.io/v1', 'client.authentication.k8s.io/v1beta1'])

/** The `exec` section of a kubeconfig user. */
export const pluginSchema = z
  .looseObject({
    apiVersion: versionSchema,
    command: z.string().min(1),
    args: z.array(z.string()).nullish(),
    env: z.array(z.looseObject({ name: z.string(), value: z.string() })).nullish(),
    installHint: z.string().optional(),
    provideClusterInfo: z.boolean().optional(),
    interactiveMode: z.enum(['Never', 'IfAvailable', 'Always']).optional(),
  })
  .refine(({ apiVersion, interactiveMode }) => interactiveMode !== undefined || apiVersion.endsWith('v1beta1'), {
    path: ['interactiveMode'],
    error: 'must be Never, IfAvailable or Always',
  })

export type LoginPlugin = z.infer<typeof pluginSchema>

const answerSchema = z.looseObject({
  apiVersion: versionSchema,
  kind: z.literal('ExecCredential'),
  status: z.looseObject({
    token: z.string().optional(),
    clientCertificateData: z.string().optional(),
    clientKeyData: z.string().optional(),
    expirationTimestamp: z.iso.datetime({ offset: true }).nullish(),
  }),
})

/** Credentials from a plugin: a token, a certificate with its key, or both. */
export type PluginCredentials = z.infer<typeof answerSchema>['status']

export interface PluginRun {
  readonly plugin: LoginPlugin
  /** The cluster in the form of `ExecCredential`, for plugins that request it. */
  readonly cluster: Readonly<Record<string, unknown>>
  readonly environment: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}

/**
 * Runs a login plugin of a kubeconfig as kubectl does: its stderr, for example a login code, is shown at once, and it
 * may prompt on a terminal. Throws `CLUSTER_CREDENTIALS`.
 *
 * Source: https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins
 */
export async function runLoginPlugin({ plugin, cluster, environment, signal }: PluginRun): Promise<PluginCredentials> {
  const { apiVersion, command, args, env, provideClusterInfo, interactiveMode = 'IfAvailable' } = plugin
  const interactive = interactiveMode !== 'Never' && isatty(0)
  if (interactiveMode === 'Always' && !interactive)
    throw noCredentials(plugin, 'needs interactive input, but standard input is not a terminal')
  const spec = { cluster: provideClusterInfo ? cluster : undefined, interactive }
  const child = spawn(command, args ?? [], {
    env: {
      ...environment,
      ...Object.fromEntries((env ?? []).map(({ name, value }) => [name, value])),
      KUBERNETES_EXEC_INFO: `${JSON.stringify({ kind: 'ExecCredential', apiVersion, spec })}\n`,
    },
    stdio: [interactive ? 'inherit' : 'ignore', 'pipe', 'inherit'],
    signal,
  })
  const [[code, killedBy], output] = await Promise.all([once(child, 'close'), text(child.stdout)]).catch((error) => {
    signal.throwIfAborted()
    const isMissing = systemCode(error) === 'ENOENT'
    throw noCredentials(plugin, isMissing ? 'is not installed' : 'cannot be started', error)
  })
  if (code !== 0) throw noCredentials(plugin, `exited with ${code ?? killedBy}`)
  return credentialsIn(plugin, output)
}

function credentialsIn(plugin: LoginPlugin, output: string): PluginCredentials {
  let answer: unknown
  try {
    // Plugins may also print YAML, of which JSON is a part.
    answer = parse(output)
  } catch {
    // The parse error would quote the output, which may be a secret.
    throw noCredentials(plugin, 'printed neither JSON nor YAML')
  }
  const parsed = answerSchema.safeParse(answer)
  if (!parsed.success) throw noCredentials(plugin, `did not print an ExecCredential: ${z.prettifyError(parsed.error)}`)
  const { apiVersion, status } = parsed.data
  if (apiVersion !== plugin.apiVersion)
    throw noCredentials(plugin, `returned ${apiVersion}, but the kubeconfig requests ${plugin.apiVersion}`)
  if (!status.clientCertificateData !== !status.clientKeyData)
    throw noCredentials(plugin, 'returned a certificate without its key, or a key without its certificate')
  if (!status.token && !status.clientCertificateData)
    throw noCredentials(plugin, 'returned neither a token nor a certificate')
  return status
}

function noCredentials({ command, installHint }: LoginPlugin, why: string, cause?: unknown): CodedError {
  return new CodedError('CLUSTER_CREDENTIALS', `The login plugin ${command} of the kubeconfig ${why}.`, {
    hint: installHint ?? 'Log in to the cluster again, then check with `kubectl auth whoami`.',
    cause,
  })
}
