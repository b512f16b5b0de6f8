import { type Blocker, type Condition, crashOf } from '@windlass/target/condition'
import type { ObservedResource, Readiness } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'
import type { Cause } from '../causes.ts'
import { type Finding, findingFor } from '../finding.ts'

interface Explanation {
  readonly cause: Cause
  /** `since` says why the replica does not run, and `does` says what it does instead. */
  readonly since?: string
  readonly does?: string
  readonly likely?: string | undefined
}

const cannotStart: Explanation = { cause: 'cannot-start', does: 'could not be started' }
const crashes: Explanation = { cause: 'crash', does: 'crashes' }
const crashesOnFullDisk: Explanation = {
  cause: 'volume-full-fixed',
  does: 'crashes on a full disk',
  likely: 'It cannot write its data.',
}
const machineLost: Explanation = { cause: 'node-lost', since: 'its node does not answer' }

const blockers: Readonly<Record<Blocker, Explanation>> = {
  'adding-machine': { cause: 'unschedulable', since: 'no node has room for it yet' },
  admission: { cause: 'admission-refused', since: 'a policy of the cluster refuses it' },
  'config-map-missing': { cause: 'config-missing', since: 'a ConfigMap that it reads does not exist or lacks the key' },
  configuration: { cause: 'cannot-start', since: 'something that it is configured with does not exist' },
  'container-runtime': { cause: 'cannot-start', since: 'its node cannot create its container' },
  'controller-missing': { cause: 'missing' },
  'data-lost': { cause: 'held-back', does: 'is kept stopped, because its data is missing' },
  eviction: { cause: 'evicted', since: 'it was evicted from its machine' },
  'image-denied': { cause: 'image-denied', since: 'the registry refuses its image to this cluster' },
  'image-name': { cause: 'image-not-found', since: 'the name of its image is invalid' },
  'image-not-found': { cause: 'image-not-found', since: 'its image is not in the registry' },
  'image-pull': { cause: 'registry-away', since: 'its image is not pulled yet' },
  'key-check': { cause: 'not-ready', does: 'waits for the check for a second signer' },
  'limit-range': { cause: 'limit-range', since: 'the limit range of the namespace forbids its size' },
  'mount-missing': { cause: 'cannot-start', since: 'something that it mounts does not exist' },
  mounting: { cause: 'volume-not-mounted', since: 'its volumes are not mounted yet' },
  'no-room': { cause: 'unschedulable', since: 'no node has room for it' },
  'no-route': { cause: 'service-leads-nowhere' },
  'no-volume': { cause: 'volume-not-bound', since: 'it has no volume' },
  'no-witness': {
    cause: 'key-unchecked',
    does: 'is kept idle, because no witness can say whether its key signs elsewhere',
  },
  pause: { cause: 'container-paused', does: 'does not run' },
  'port-taken': { cause: 'port-taken', does: 'could not start because a port is taken' },
  'program-missing': cannotStart,
  provisioning: { cause: 'volume-not-bound', since: 'its volume is not created yet' },
  quota: { cause: 'quota-exceeded', since: 'the quota of the namespace leaves no room for it' },
  refusal: { cause: 'refused', since: 'its replicas are refused' },
  'secret-missing': { cause: 'secret-missing', since: 'a secret that it reads does not exist or lacks the key' },
  'start-failure': cannotStart,
  'volume-lost': { cause: 'volume-lost' },
  'vote-lost': { cause: 'held-back', does: 'is kept stopped, because its last vote is missing or older' },
}

const lostReadiness = 'It was ready before, so it has lost a dependency, hangs or is overloaded.'

/** Returns the cause that a condition shows, with its words; `undefined` if the condition explains nothing. */
export function explainCondition(condition: Condition): Explanation | undefined {
  switch (condition.kind) {
    case 'blocked':
      return blockers[condition.by]
    case 'crashed':
      if (condition.isInterrupted) return { cause: 'migration-interrupted', does: 'has not completed' }
      if (condition.isDiskFull) return crashesOnFullDisk
      return condition.isOutOfMemory
        ? { cause: 'out-of-memory', since: 'it needs more memory than its limit' }
        : crashes
    case 'scheduled-run-failed':
      return { cause: 'crash', does: 'failed in its last run' }
    case 'probe-fails':
      return {
        cause: 'probe-fails',
        since: 'its probe does not pass',
        likely: condition.wasReady ? lostReadiness : undefined,
      }
    case 'machine-lost':
      return machineLost
    case 'terminating':
      return condition.isMachineLost ? machineLost : undefined
    case 'down':
      return condition.hasNoSupervisor && { cause: 'stopped' }
    default:
      return undefined
  }
}

/** Explains why a replica or a resource is not ready. */
export function problemOf(
  name: string,
  readiness: Omit<Readiness, 'sinceMs'>,
  { isJob = false } = {},
): { readonly cause: Cause; readonly facts: string } {
  const { state, reason, detail } = readiness
  const known = explainCondition(readiness.condition)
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
      const found = { component, replica: name }
      if (isApplied && digest !== wanted && (state === 'failed' || crashOf({ readiness })?.phase === 'retrying')) {
        const facts = `the update is stuck: ${name} still runs an older revision, which is broken (${reason}: ${detail}), and the update waits for it`
        return findingFor('stuck-rollout', { ...found, facts })
      }
      const { cause, facts } = problemOf(name, readiness, { isJob: isJobWorkload(rendered, id) })
      const staysDown = (cause === 'crash' && state === 'failed' && lacksRestartPolicy(rendered, id, name)) || undefined
      return findingFor(cause, { ...found, facts, staysDown, likely: explainCondition(readiness.condition)?.likely })
    })
}

function lacksRestartPolicy({ resources }: Rendered, id: string, replica: string): boolean {
  const set = processSetSchema.safeParse(resources.find((one) => one.id === id)?.body).data
  const container = set?.replicas.find(({ name }) => name === replica)?.compose
  return container?.restart === 'no' && container.kind !== 'job'
}
