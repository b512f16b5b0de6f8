import type { RuleName } from '@windlass/stack/namespace-rules'
import { selects } from '@windlass/target/label-selector'
import type { INetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1'
import type { IPod, IPodSpec, IPodTemplateSpec } from 'kubernetes-models/v1'
import { defaultContainerResources, podTemplateOf } from '../object/demand.ts'
import type { KubernetesObject } from '../object/object.ts'

/** What a rule of the namespace would do to the pods of an object. */
export interface Violation {
  readonly rule: RuleName
  /** `is refused by the level restricted: may run as root` */
  readonly effect: string
}

/** The rules that the pods of `object` do not meet; none if it has no pods. `policies` are all those of the release. */
export function violationsOf(
  object: KubernetesObject,
  namespace: {
    readonly level: 'baseline' | 'restricted'
    readonly policies: readonly INetworkPolicy[]
    readonly hasLimits: boolean
  },
): readonly Violation[] {
  const { level, policies, hasLimits } = namespace
  const pod = object.kind === 'Pod' ? (object as IPod) : podTemplateOf(object)
  if (pod?.spec === undefined) return []
  const containers = containersOf(pod.spec)
  const insecure = [...againstBaseline(pod.spec), ...(level === 'restricted' ? againstRestricted(pod.spec) : [])]
  const unlimited = containers
    .filter(({ resources }) => resources?.limits?.['memory'] === undefined || resources.limits['cpu'] === undefined)
    .map(({ name }) => name)
    .join(', ')
  const { cpu, memory } = defaultContainerResources.limits
  const effects: Record<RuleName, string | false> = {
    podSecurity: insecure.length > 0 && `is refused by the level ${level}: ${insecure.join(', ')}`,
    defaultDeny: !policies.some((policy) => allows(policy, pod)) && 'is cut off: no network policy allows it anything',
    limits: unlimited !== '' && `gets ${memory} or ${cpu} CPU as the missing limit of ${unlimited}`,
    quota: unlimited !== '' && !hasLimits && `is refused by a quota without limits for ${unlimited}`,
  }
  return Object.entries(effects).flatMap(([rule, effect]) => (effect ? { rule: rule as RuleName, effect } : []))
}

function containersOf({ containers = [], initContainers = [] }: IPodSpec) {
  return [...containers, ...initContainers]
}

/** Whether a policy is meant for a pod and allows something. That for DNS, which selects all pods, does not count. */
function allows({ spec, metadata }: INetworkPolicy, pod: IPodTemplateSpec): boolean {
  if (!spec?.ingress?.length && !spec?.egress?.length) return false
  if (metadata?.labels?.['app.kubernetes.io/component'] === 'namespace') return false
  return selects(spec.podSelector ?? {}, pod.metadata?.labels ?? {})
}

/* https://kubernetes.io/docs/concepts/security/pod-security-standards/ */

const baselineCapabilities = `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID
  SETPCAP SETUID SYS_CHROOT`.split(/\s+/)
const safeSysctls =
  /^(kernel\.shm_rmid_forced|net\.ipv4\.(ip_local_(port_range|reserved_ports)|ip_unprivileged_port_start|ping_group_range|tcp_(syncookies|keepalive_(time|intvl|probes)|fin_timeout|[rw]mem)))$/
const restrictedVolumes =
  'name configMap csi downwardAPI emptyDir ephemeral image persistentVolumeClaim projected secret'.split(' ')

function againstBaseline(spec: IPodSpec): readonly string[] {
  const containers = containersOf(spec)
  const own = containers.map(({ securityContext = {} }) => securityContext)
  const all = [spec.securityContext ?? {}, ...own]
  return holding({
    'shares a namespace of its machine': spec.hostNetwork || spec.hostPID || spec.hostIPC,
    'is privileged': own.some(({ privileged }) => privileged),
    'adds capabilities': own.some(({ capabilities }) =>
      capabilities?.add?.some((name) => !baselineCapabilities.includes(name)),
    ),
    'mounts a hostPath': spec.volumes?.some(({ hostPath }) => hostPath),
    'has a hostPort': containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort)),
    'is unconfined': all.some((one) => [one.seccompProfile?.type, one.appArmorProfile?.type].includes('Unconfined')),
    'sets an SELinux user or role': all.some(({ seLinuxOptions }) => seLinuxOptions?.user || seLinuxOptions?.role),
    'unmasks /proc': own.some(({ procMount }) => procMount === 'Unmasked'),
    'sets unsafe sysctls': spec.securityContext?.sysctls?.some(({ name }) => !safeSysctls.test(name)),
  })
}

function againstRestricted(spec: IPodSpec): readonly string[] {
  const contexts = containersOf(spec).map(({ securityContext }) => ({ ...spec.securityContext, ...securityContext }))
  return holding({
    'lacks allowPrivilegeEscalation: false': contexts.some((one) => one.allowPrivilegeEscalation !== false),
    'may run as root': contexts.some(({ runAsNonRoot, runAsUser }) => runAsNonRoot !== true || runAsUser === 0),
    'keeps capabilities': contexts.some(
      ({ capabilities }) =>
        !capabilities?.drop?.includes('ALL') || capabilities.add?.some((name) => name !== 'NET_BIND_SERVICE'),
    ),
    'lacks a seccompProfile': contexts.some(({ seccompProfile }) => seccompProfile === undefined),
    'has a volume of a restricted type': spec.volumes?.some((volume) =>
      Object.keys(volume).some((key) => key !== 'hostPath' && !restrictedVolumes.includes(key)),
    ),
  })
}

function holding(findings: Readonly<Record<string, boolean | undefined>>): readonly string[] {
  return Object.keys(findings).filter((words) => findings[words])
}
