import { readFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { delimiter, join } from 'node:path'
import { openCluster } from '@windlass/cluster/open-cluster'
import { readerKeyObject, readerKeySecret } from '@windlass/interfaces/reader-key'
import { terminalOptions } from '@windlass/local/run-program'
import { summarizedRecords } from '@windlass/rollout/release-summary'
import type { Stack } from '@windlass/stack/stack'
import type { Deadlines } from '@windlass/target/deadlines'
import { type CommandContext, usageError } from '../command.ts'
import { referenceCaller } from './call-reference.ts'
import { callRoute } from './call-route.ts'
import { secretVariables } from './env-files.ts'
import { keystoreChecker } from './open-keystore.ts'
import { deadlinesOf, inMs, type OpenedKubernetes, type Timeouts } from './opened-target.ts'
import { secretReader } from './read-secret.ts'
import { withReaderKey } from './with-reader-key.ts'

/**
 * Includes the time to pull images, add nodes and provision volumes; a resource that cannot become ready fails long
 * before. Applying an object may have to wait for an admission webhook that does not answer, and for one retry.
 */
export const clusterDeadlines: Deadlines = { applyMs: 100_000, replaceMs: 300_000, removeMs: 300_000, gateMs: 300_000 }

/**
 * Opens the namespace of a cluster in which a stack runs. Uses the context of the environment, whatever the current
 * context of the kubeconfig is. Throws `CLUSTER_CONTEXT_UNKNOWN` and the other errors of opening a connection.
 */
export async function openKubernetes(
  place: { readonly context: string; readonly namespace: string; readonly stack: string; readonly timeouts: Timeouts },
  context: CommandContext,
): Promise<OpenedKubernetes> {
  const { namespace, stack, timeouts } = place
  const { schedulingSeconds, provisioningSeconds, refusalSeconds, requestSeconds } = timeouts
  const limits = inMs({
    schedulingMs: schedulingSeconds,
    provisioningMs: provisioningSeconds,
    refusalMs: refusalSeconds,
  })
  const { environment } = context
  const secrets = secretVariables(context, 'cluster')
  const access = { kubeconfigs: kubeconfigPaths(environment), context: place.context, environment }
  const opened = await openCluster({ ...access, ...inMs({ attemptMs: requestSeconds }), namespace, stack, limits })
  const { target, questions } = opened
  const { publish, ...records } = summarizedRecords(target.records, target.shared)
  return {
    ...target,
    deadlines: { ...clusterDeadlines, ...deadlinesOf(timeouts) },
    records,
    call: withReaderKey(target.call, (signal) => target.secretValue(readerKeyObject(stack), readerKeySecret, signal)),
    prepare: (rendered, { code, only, ...options }) =>
      target.prepare(rendered, {
        ...options,
        isPlanned: code?.isPlanned,
        changing: only,
        places: secretPlaces(context),
      }),
    commandIn: ({ replica, command }) => ({
      command: [
        'kubectl',
        `--context=${place.context}`,
        `--namespace=${namespace}`,
        'exec',
        ...terminalOptions(),
        replica,
        '--',
        ...command,
      ],
      env: environment,
    }),
    async signers(signal) {
      const { findSigners } = await import('@windlass/local/stray-processes')
      const { signers, whyIncomplete } = await target.signers(signal)
      return { signers: [...findSigners(undefined), ...signers], whyIncomplete }
    },
    callReference: referenceCaller(secrets),
    routes: { ingressRoutes: target.ingressRoutes, callRoute },
    isWrongPassword: keystoreChecker(secrets),
    readSecret: secretReader(secrets),
    capabilities: questions.capabilities,
    place: questions,
    apiRequests: questions.apiRequests,
    // The watcher is what supervises a cluster, and its summary may have been deleted.
    supervise: ({ signal }) => publish(signal),
    async [Symbol.asyncDispose]() {
      opened[Symbol.dispose]()
    },
  }
}

/** Opens the namespace of an environment. Throws `WINDLASS_USAGE` for a local one. */
export function openClusterOf(stack: Stack, context: CommandContext): Promise<OpenedKubernetes> {
  return openKubernetes({ ...clusterPlaceOf(stack), stack: stack.name, timeouts: stack.timeouts ?? {} }, context)
}

/** The files in `KUBECONFIG`, or the default one of all other tools. */
function kubeconfigPaths({ KUBECONFIG = '' }: NodeJS.ProcessEnv): readonly string[] {
  const named = KUBECONFIG.split(delimiter).filter((path) => path !== '')
  return named.length > 0 ? named : [join(homedir(), '.kube', 'config')]
}

/** Sources of the secret values that a description names by variable or file. */
export function secretPlaces(context: CommandContext) {
  const environment = secretVariables(context, 'cluster')
  return { environment, readFile: (path: string) => readFile(path) }
}

/** The cluster context and namespace of an environment. Throws `WINDLASS_USAGE` for a local environment. */
function clusterPlaceOf({ environment, target }: Stack): {
  readonly context: string
  readonly namespace: string
} {
  if (target !== 'local') return target.kubernetes
  throw usageError(
    `Environment ${environment} runs on this machine, not on a cluster.`,
    'Select an environment on Kubernetes with --env.',
  )
}
