import { describeError } from '@windlass/errors/describe-error'
import type { GoLiveCheck } from '@windlass/target/go-live-check'
import type { Observation } from '@windlass/target/observation'
import type { NamespaceScope } from '../../api/ownership.ts'
import { PodCaller } from '../../pods/call/pod-caller.ts'
import { listReplicaPods } from '../../pods/component-pods.ts'
import { type CheckResult, confirms, type Outcome } from '../check-result.ts'
import { ClusterFacts } from '../preflight/preflight-check.ts'
import { checkAlert } from './checks/alert-delivered.ts'
import { checkCertificate } from './checks/certificate-valid.ts'
import { type ConnectionCheck, checkConnections } from './checks/connections.ts'
import { checkBackup, checkReplicas, checkSecret } from './checks/deployed.ts'
import { checkMetrics } from './checks/metrics-read.ts'
import { checkServiceAccount } from './checks/rights-exact.ts'
import { checkService } from './checks/service-answers.ts'
import { checkByPerson, type GoLiveLook, resultOf } from './go-live-check.ts'

export interface GoLiveOptions {
  readonly scope: NamespaceScope
  readonly checks: readonly GoLiveCheck[]
  readonly observe: (options: { readonly signal: AbortSignal }) => Promise<Observation>
  readonly isPlaceholder: (value: string) => boolean
  /** Lets the watcher send a test to its receivers. */
  readonly testWatcher: () => Promise<Outcome>
  /** Image of the pods that try connections; if omitted, no pods are created. */
  readonly probeImage?: string | undefined
  readonly signal: AbortSignal
}

/** Maximum number of checks at a time: each of them sends requests to the API server. */
const atOnce = 8

/**
 * Runs every check that is possible from here and returns the results in the given order. Changes nothing, except that
 * it creates pods to try connections, and sends test alerts. A check that could not be made never passes, but must be
 * confirmed by a person. Throws only the reason of `signal`, and errors of `observe`.
 */
export async function runGoLive(options: GoLiveOptions): Promise<readonly CheckResult[]> {
  const { scope, checks, observe, isPlaceholder, testWatcher, probeImage, signal } = options
  const facts = new ClusterFacts(scope, signal)
  using caller = new PodCaller(scope)
  const [observation, pods] = await Promise.all([
    observe({ signal }),
    listReplicaPods(scope, { foreign: true, signal }),
  ])
  const nowMs = scope.connection.now()
  const look: GoLiveLook = { facts, caller, isPlaceholder, testWatcher, observation, pods, nowMs, probeImage }
  const results = new Map<string, CheckResult>()
  const single = checks.filter((check): check is SingleCheck => !isConnection(check))
  for (let index = 0; index < single.length; index += atOnce)
    await Promise.all(
      single.slice(index, index + atOnce).map(async (check) => {
        results.set(check.id, resultOf(check, await run(look, check).catch((error) => unchecked(error, signal))))
      }),
    )
  for (const result of await checkConnections(look, checks.filter(isConnection))) results.set(result.id, result)
  return checks.flatMap(({ id }) => results.get(id) ?? [])
}

type SingleCheck = Exclude<GoLiveCheck, ConnectionCheck>

function isConnection(check: GoLiveCheck): check is ConnectionCheck {
  return check.kind === 'connection-allowed' || check.kind === 'connection-refused'
}

async function run(look: GoLiveLook, check: SingleCheck): Promise<Outcome> {
  switch (check.kind) {
    case 'replicas-ready':
      return checkReplicas(look, check)
    case 'service-answers':
      return checkService(look, check)
    case 'metrics-read':
      return checkMetrics(look, check)
    case 'backup-recent':
      return checkBackup(look, check)
    case 'rights-exact':
      return checkServiceAccount(look, check)
    case 'certificate-valid':
      return checkCertificate(look, check)
    case 'secret-filled':
      return checkSecret(look, check)
    case 'alert-delivered':
      return checkAlert(look, check)
    case 'watcher-delivers':
      return look.testWatcher()
    case 'restore-drilled':
    case 'backup-waived':
    case 'safeguard-waived':
    case 'password-kept':
    case 'load-tested':
      return checkByPerson(check, look.facts.scope)
  }
}

function unchecked(error: unknown, signal: AbortSignal): Outcome {
  signal.throwIfAborted()
  const { message, hint = 'Check it yourself.' } = describeError(error)
  return confirms(`not checked: ${message}`, hint)
}
