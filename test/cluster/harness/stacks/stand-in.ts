import { createHash } from 'node:crypto'
import type { Resource } from '@windlass/target/resource'
import type { KubernetesObject } from '../kubernetes-object.ts'
import { nameOf } from '../kubernetes-object.ts'
import { registryImage } from '../registry-image.ts'
import { testedStack } from '../release-place.ts'

export interface StandIn {
  readonly name: string
  readonly kind?: 'Deployment' | 'StatefulSet' | 'DaemonSet' | 'Job'
  readonly replicas?: number
  /** Variables of the image, which select its faults. */
  readonly env?: Readonly<Record<string, string>>
  /** Additional fields of its container, its pods and its own spec. */
  readonly container?: Readonly<Record<string, unknown>>
  readonly pod?: Readonly<Record<string, unknown>> | undefined
  readonly spec?: Readonly<Record<string, unknown>>
  /** Number of restarts above which it counts as failed. */
  readonly restartBudget?: number
}

/** A workload of the stand-in image, as rendered for a release. */
export async function standIn(wanted: StandIn): Promise<Resource> {
  const { name, kind = 'Deployment', replicas = 1, env = {}, container, pod, spec, restartBudget } = wanted
  const labels = { 'app.kubernetes.io/name': name, 'app.kubernetes.io/instance': testedStack }
  const probe = { httpGet: { path: '/health/ready', port: 'http' }, periodSeconds: 1, timeoutSeconds: 3 }
  const template = {
    metadata: { labels },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 3,
      ...(kind === 'Job' && { restartPolicy: 'Never' }),
      securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } },
      containers: [
        {
          name: 'main',
          image: await registryImage('stand-in'),
          env: Object.entries(env).map(([variable, value]) => ({ name: variable, value })),
          ports: [{ name: 'http', containerPort: 8080 }],
          ...(kind !== 'Job' && { readinessProbe: probe }),
          securityContext: {
            allowPrivilegeEscalation: false,
            readOnlyRootFilesystem: true,
            capabilities: { drop: ['ALL'] },
          },
          resources: { requests: { cpu: '10m', memory: '32Mi' }, limits: { memory: '128Mi' } },
          ...container,
        },
      ],
      ...pod,
    },
  }
  const selects = kind !== 'Job' && { selector: { matchLabels: labels } }
  const counts = (kind === 'Deployment' || kind === 'StatefulSet') && { replicas }
  const named = kind === 'StatefulSet' && { serviceName: name, podManagementPolicy: 'Parallel' }
  return asResource(
    {
      apiVersion: kind === 'Job' ? 'batch/v1' : 'apps/v1',
      kind,
      metadata: {
        name,
        labels,
        annotations: restartBudget !== undefined ? { 'windlass.dev/restart-budget': String(restartBudget) } : undefined,
      },
      spec: { ...counts, ...selects, ...named, template, ...spec },
    },
    name,
  )
}

/** Wraps any object as the resource of a component. */
export function asResource(object: KubernetesObject, component = object.metadata.name): Resource {
  const digest = createHash('sha256').update(JSON.stringify(object)).digest('hex')
  return { id: nameOf(object), component, phase: 'core', needs: [], digest, body: object }
}
