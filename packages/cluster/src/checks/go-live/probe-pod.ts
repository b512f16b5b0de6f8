import { randomUUID } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import type { IPod } from 'kubernetes-models/v1'
import { createObject, requestDeletion } from '../../api/live/collection.ts'
import { untilObject } from '../../api/live/informer.ts'
import type { Live } from '../../api/live/live-object.ts'
import { type NamespaceScope, neverServesGate, probeLabel } from '../../api/ownership.ts'
import type { ReplicaPod } from '../../pods/component-pods.ts'
import { withoutMesh } from '../../pods/without-mesh.ts'

/** The address that a probe connects to. */
export interface ProbeTarget {
  readonly host: string
  readonly port: number
}

/** `connected`, `timeout`, or the error code of the connection: `ECONNREFUSED`. */
export type ProbeOutcome = string

/** Time limit for a probe: its pod must be scheduled, and its image pulled. */
const patienceMs = 90_000

/** Waits until network policies are certain to apply to the new pod, then tries all targets at once. */
const script = `
const { connect } = require('node:net')
const { writeFileSync } = require('node:fs')
const targets = JSON.parse(process.argv[1])
const attempt = ({ host, port }) => new Promise((resolve) => {
  const socket = connect({ host, port })
  const end = (outcome) => { socket.destroy(); resolve(outcome) }
  setTimeout(() => end('timeout'), 3000)
  socket.once('connect', () => end('connected'))
  socket.once('error', (error) => end(error.code ?? 'error'))
})
setTimeout(async () => {
  writeFileSync('/dev/termination-log', JSON.stringify(await Promise.all(targets.map(attempt))))
  process.exit(0)
}, 3000)
`

/**
 * Tries connections from a pod with the labels of a component's pods, so that the same network policies apply to it.
 * The pod is never ready, so no Service routes to it. It is always deleted afterwards; should even that fail, it ends
 * by itself. Throws `CLUSTER_PROBE_FAILED`, refusals of the API server, and the reason of `signal`.
 */
export async function probeFrom(options: {
  readonly scope: NamespaceScope
  readonly like: ReplicaPod
  readonly image: string
  readonly targets: readonly ProbeTarget[]
  readonly signal: AbortSignal
}): Promise<readonly ProbeOutcome[]> {
  const { scope, signal } = options
  const { connection, namespace } = scope
  const name = `windlass-probe-${randomUUID().slice(0, 8)}`
  const path = `/api/v1/namespaces/${namespace}/pods`
  await createObject(connection, path, podLike(name, options), { answers: [409], signal })
  try {
    let status: Live<IPod>['status']
    const is = (pod: Live<IPod> | undefined) => {
      status = pod?.status
      return status?.containerStatuses?.[0]?.state?.terminated !== undefined
    }
    const late = AbortSignal.any([signal, AbortSignal.timeout(patienceMs)])
    await untilObject({ connection, path, name, is, signal: late }).catch((error: unknown) => {
      if (signal.aborted || !late.aborted) throw error
    })
    const { terminated, waiting } = status?.containerStatuses?.[0]?.state ?? {}
    if (terminated?.exitCode === 0 && terminated.message) return JSON.parse(terminated.message) as ProbeOutcome[]
    const why = terminated?.message ?? terminated?.reason ?? waiting?.message ?? waiting?.reason ?? status?.phase
    const message = `The test pod for ${options.like.component} could not test any connection: ${why}.`
    throw new CodedError('CLUSTER_PROBE_FAILED', message, {
      hint: 'Use an image that contains `node` and that the cluster can pull, such as --probe node:24-bookworm-slim.',
    })
  } finally {
    // Delete the pod after an interruption too, so that nothing of ours is left behind.
    const late = AbortSignal.any([connection.closed, AbortSignal.timeout(10_000)])
    await requestDeletion(connection, `${path}/${name}`, { gracePeriodSeconds: 0 }, { signal: late })
  }
}

/** Labels that controllers set on their own pods. A probe pod with these labels would be taken for one of theirs. */
const controllersLabels = [
  'apps.kubernetes.io/pod-index',
  'batch.kubernetes.io/job-name',
  'controller-revision-hash',
  'controller-uid',
  'job-name',
  'pod-template-hash',
  'statefulset.kubernetes.io/pod-name',
]

function podLike(name: string, { like, image, targets }: Parameters<typeof probeFrom>[0]): object {
  const labels = Object.entries(like.pod.metadata.labels ?? {}).filter(([key]) => !controllersLabels.includes(key))
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, ...withoutMesh({ ...Object.fromEntries(labels), [probeLabel]: 'true' }) },
    spec: {
      restartPolicy: 'Never',
      activeDeadlineSeconds: Math.ceil(patienceMs / 1_000),
      terminationGracePeriodSeconds: 0,
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      readinessGates: [{ conditionType: neverServesGate }],
      imagePullSecrets: like.pod.spec?.imagePullSecrets,
      securityContext: {
        runAsNonRoot: true,
        runAsUser: 1000,
        runAsGroup: 1000,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          name: 'probe',
          image,
          command: ['node', '-e', script, JSON.stringify(targets)],
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
          resources: { requests: { cpu: '10m', memory: '48Mi' }, limits: { cpu: '200m', memory: '96Mi' } },
        },
      ],
    },
  }
}
