import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { configFileVariable, variableOfKey } from '@windlass/interfaces/process-environment'
import type { Pod } from '@windlass/stack/pod'
import type { Resources } from '@windlass/stack/workload'
import type { IContainer, IEnvVar, IPodSecurityContext, ISecurityContext } from 'kubernetes-models/v1'
import type { ComponentPort } from '../../object/ports.ts'
import type { PodVolumes } from './pod-volumes.ts'
import { containerProbes, type ProbeActions } from './probes.ts'

/** Time for load balancers and proxies to notice that a pod is terminating, before its process gets SIGTERM. */
export const preStopSeconds = 5

/** Scratch space and logs: limited, so that one pod cannot fill the disk of its node. */
const ephemeralStorage = { request: '64Mi', limit: '1Gi' } as const

/** For a container that only assists the main one. */
export const smallResources = { requests: { cpu: '20m', memory: '32Mi' }, limits: { cpu: '200m', memory: '128Mi' } }

export interface MainContainer {
  readonly name: string
  readonly image: string
  readonly args?: readonly string[]
  readonly env?: readonly IEnvVar[]
  readonly ports?: readonly ComponentPort[]
  readonly probes?: ProbeActions | undefined
  readonly resources: Resources
}

export function mainContainer(container: MainContainer, pod: Pod, mounts: PodVolumes['mounts']): IContainer {
  const { name, image, args = [], env = [], ports = [], probes } = container
  const preStop = { sleep: { seconds: pod.preStopSeconds ?? preStopSeconds } }
  return omitEmpty({
    name,
    image,
    // A registry outage must not keep a pod from restarting.
    imagePullPolicy: 'IfNotPresent',
    command: pod.command,
    args: [...args],
    // The API server would drop one of several variables of the same name, and not always the same: the last one counts.
    env: [...new Map(env.map((variable) => [variable.name, variable])).values()],
    ports: ports.map((port) => ({ name: port.name, containerPort: port.port })),
    ...containerProbes(probes, pod.startupSeconds),
    lifecycle: ports.length > 0 ? { preStop } : undefined,
    resources: resourcesOf(container.resources),
    securityContext: containerSecurity,
    volumeMounts: [...mounts],
  })
}

/** Requests and limits of a container, including scratch space. */
export function resourcesOf({ requests, limits }: Resources): Required<IContainer>['resources'] {
  return {
    requests: { ...requests, 'ephemeral-storage': ephemeralStorage.request },
    limits: { ...limits, 'ephemeral-storage': ephemeralStorage.limit },
  }
}

/** Variables with fixed values, in the order given. */
export function plainVariables(values: Readonly<Record<string, string>>): readonly IEnvVar[] {
  return Object.entries(values).map(([name, value]) => ({ name, value }))
}

/** What a Windlass process needs besides its configuration file: the path of that file, its name, and its data directory. */
export function processVariables(paths: Readonly<Record<'configFile' | 'dataDirectory', string>>): readonly IEnvVar[] {
  return [
    { name: configFileVariable, value: paths.configFile },
    { ...podNameVariable, name: variableOfKey('name') },
    { name: variableOfKey('dataDir'), value: paths.dataDirectory },
  ]
}

export const podNameVariable: IEnvVar = { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }

/** Restrictions for every container: those of the Pod Security level `restricted`, and a read-only root file system. */
export const containerSecurity = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  readOnlyRootFilesystem: true,
} as const satisfies ISecurityContext

/** Every process of a pod runs as `user`, who also owns its volumes. */
export function podSecurity(user: number): IPodSecurityContext {
  return {
    runAsNonRoot: true,
    runAsUser: user,
    runAsGroup: user,
    fsGroup: user,
    // Otherwise the owner of every file on a volume would be checked at each start.
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
  }
}
