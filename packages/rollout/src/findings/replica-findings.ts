import type { ObservedResource, Readiness } from '@windlass/target/observation'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { isOnLostMachine, serves } from '../plan/replica-state.ts'
import type { Cause } from './causes.ts'
import type { Finding } from './finding.ts'

interface KnownReason {
  readonly cause: Cause
  /** `since` says why the replica does not run, and `does` says what it does instead. */
  readonly since?: string
  readonly does?: string
}

const cannotStart: KnownReason = { cause: 'cannot-start', does: 'could not be started' }
const crashes: KnownReason = { cause: 'crash', does: 'crashes' }

/** Causes by the reason of a readiness. */
const reasons: Readonly<Record<string, KnownReason>> = {
  AddingMachine: { cause: 'unschedulable', since: 'no node has room for it yet' },
  BackOff: crashes,
  ContainerConfig: { cause: 'cannot-start', since: 'something that it is configured with does not exist' },
  ContainerRefused: { cause: 'cannot-start', since: 'its node cannot create its container' },
  CrashLoop: crashes,
  DataLost: { cause: 'held-back', does: 'is held back, because its data is missing' },
  Detached: { cause: 'missing' },
  Evicted: { cause: 'evicted', since: 'it was evicted from its machine' },
  FailedCreate: { cause: 'refused', since: 'its replicas are refused' },
  Frozen: { cause: 'container-paused', does: 'does not run' },
  ImageDenied: { cause: 'image-denied', since: 'the registry refuses its image to this cluster' },
  ImageMissing: cannotStart,
  ImageNotFound: { cause: 'image-not-found', since: 'its image is not in the registry' },
  InvalidImageName: { cause: 'image-not-found', since: 'the name of its image is invalid' },
  Mounting: { cause: 'volume-not-mounted', since: 'its volumes are not mounted yet' },
  NoAddress: { cause: 'service-leads-nowhere' },
  NodeLost: { cause: 'node-lost', since: 'its node does not answer' },
  NoEndpoints: { cause: 'service-leads-nowhere' },
  NotReady: { cause: 'probe-fails', since: 'its probe does not pass' },
  NoVolume: { cause: 'volume-not-bound', since: 'it has no volume' },
  OOMKilled: { cause: 'out-of-memory', since: 'it needs more memory than its limit' },
  PortTaken: { cause: 'port-taken', does: 'could not start because a port is taken' },
  ProgramMissing: cannotStart,
  Provisioning: { cause: 'volume-not-bound', since: 'its volume is not created yet' },
  PullingImage: { cause: 'registry-away', since: 'its image is not pulled yet' },
  Restarting: crashes,
  RunFailed: { cause: 'crash', does: 'failed in its last run' },
  SecretMissing: cannotStart,
  StartFailed: cannotStart,
  Unschedulable: { cause: 'unschedulable', since: 'no node has room for it' },
  VoteLost: { cause: 'held-back', does: 'is held back, because its last vote is missing or older' },
  VolumeLost: { cause: 'volume-lost' },
  VolumeMissing: { cause: 'cannot-start', since: 'something that it mounts does not exist' },
}

const secretMissing: KnownReason = {
  cause: 'secret-missing',
  since: 'a secret that it reads does not exist or lacks the key',
}

/** These causes share their reason with others, but the message of the cluster tells them apart. */
const specificCauses: readonly { readonly reason: string; readonly pattern: RegExp; readonly known: KnownReason }[] = [
  { reason: 'Stopped', pattern: /no supervisor/, known: { cause: 'stopped' } },
  {
    reason: 'FailedCreate',
    pattern: /(maximum|minimum) \S+ usage per|must be less than or equal to \S+ limit|maxLimitRequestRatio/i,
    known: { cause: 'limit-range', since: 'the limit range of the namespace forbids its size' },
  },
  {
    reason: 'FailedCreate',
    pattern: /exceeded quota|failed quota/i,
    known: { cause: 'quota-exceeded', since: 'the quota of the namespace leaves no room for it' },
  },
  {
    reason: 'FailedCreate',
    pattern: /admission webhook|violates PodSecurity|denied the request|ValidatingAdmissionPolicy/i,
    known: { cause: 'admission-refused', since: 'a policy of the cluster refuses it' },
  },
  { reason: 'ContainerConfig', pattern: /secret|couldn't find key/i, known: secretMissing },
  { reason: 'VolumeMissing', pattern: /secret/i, known: secretMissing },
  {
    reason: 'PullingImage',
    pattern: /: not found|manifest unknown|name unknown/,
    known: reasons['ImageNotFound'] ?? crashes,
  },
]

/** The known cause of a readiness; `undefined` if its reason explains nothing. */
export function knownReason(readiness: Pick<Readiness, 'reason' | 'detail'>): KnownReason | undefined {
  const { reason, detail } = readiness
  const known = specificCauses.find((one) => one.reason === reason && one.pattern.test(detail))?.known
  return known ?? (Object.hasOwn(reasons, reason) ? reasons[reason] : undefined)
}

/** Explains why a replica or a resource is not ready. */
export function problemOf(
  name: string,
  readiness: Omit<Readiness, 'sinceMs'>,
  { isJob = false } = {},
): Pick<Finding, 'cause' | 'facts'> {
  const { state, reason, detail } = readiness
  const known = knownReason(readiness)
  const { cause = 'not-ready', since } = known ?? {}
  const does = isJob && known === crashes ? 'failed' : known?.does
  const explained = detail === '' ? '' : `: ${detail}`
  if (since !== undefined)
    return { cause, facts: `${name} ${state === 'failed' ? 'cannot run' : 'is not ready'}, since ${since}${explained}` }
  if (does === undefined) return { cause, facts: `${name} is ${state} (${reason})${explained}` }
  // If a replica consists of several processes, the detail already names the one that crashed.
  return { cause, facts: `${name} ${does}${/^(exited|was) /.test(detail) ? `: it ${detail}` : explained}` }
}

/** Replicas of a workload that do not serve, each with its cause. */
export function replicaFindings(
  rendered: Rendered,
  observed: ObservedResource,
  replicas = observed.replicas,
): readonly Finding[] {
  const { id, component } = observed
  const wanted = rendered.resources.find((resource) => resource.id === id)?.digest
  const isInOrder = rendered.workloads.some(
    ({ resource, rolling }) => resource === id && rolling.kind === 'one-at-a-time',
  )
  const isApplied = isInOrder && observed.digest === wanted
  return replicas
    .filter((replica) => !serves(replica))
    .map(({ name, digest, readiness }): Finding => {
      const { state, reason, detail } = readiness
      const found = { state: 'degraded', component, replica: name } as const
      if (isApplied && digest !== wanted && (state === 'failed' || reason === 'Restarting')) {
        const facts = `the update is stuck: ${name} still runs an older revision, which is broken (${reason}: ${detail}), and the update waits for it`
        return { ...found, cause: 'stuck-rollout', facts }
      }
      const known = isOnLostMachine(readiness) ? { ...readiness, reason: 'NodeLost' } : readiness
      return { ...found, ...problemOf(name, known, { isJob: isJobWorkload(rendered, id) }) }
    })
}
