import type { GoLiveCheck } from '@windlass/target/go-live-check'
import type { Observation } from '@windlass/target/observation'
import type { PodCaller } from '../../pods/call/pod-caller.ts'
import type { ReplicaPod } from '../../pods/component-pods.ts'
import { type CheckResult, confirms, type Outcome } from '../check-result.ts'
import type { ClusterFacts } from '../preflight/preflight-check.ts'

/** The data that the checks share, requested once. */
export interface GoLiveLook {
  readonly facts: ClusterFacts
  readonly caller: PodCaller
  readonly isPlaceholder: (value: string) => boolean
  readonly testWatcher: () => Promise<Outcome>
  readonly observation: Observation
  readonly pods: readonly ReplicaPod[]
  /** Image of the pods that try connections; if omitted, no pods are created. */
  readonly probeImage?: string | undefined
  readonly nowMs: number
}

export function resultOf({ id, title, component }: GoLiveCheck, outcome: Outcome): CheckResult {
  return { id, title, component, ...outcome }
}

/** The checks of one kind. */
export type CheckOf<Kind extends GoLiveCheck['kind']> = Extract<GoLiveCheck, { kind: Kind }>

interface Place {
  readonly namespace: string
  readonly stack: string
}

/** Returns the labels of a test alert. Every critical alert pages, so only the test of the pager is critical. */
export function testLabels({ receiver }: CheckOf<'alert-delivered'>, { namespace, stack }: Place) {
  return { severity: receiver === 'pagerduty' ? 'critical' : 'warning', namespace, stack }
}

/** The checks that only a person can make, each with instructions. */
export function checkByPerson(
  check: CheckOf<
    'alert-delivered' | 'restore-drilled' | 'load-tested' | 'password-kept' | 'backup-waived' | 'safeguard-waived'
  >,
  scope: Place,
): Outcome {
  switch (check.kind) {
    case 'alert-delivered': {
      const labels = Object.entries(testLabels(check, scope)).map((pair) => pair.join('='))
      return confirms(
        `only ${check.receiver} can show whether it received the alert`,
        `amtool alert add WindlassTest ${labels.join(' ')} --alertmanager.url=ALERTMANAGER, then check ${check.receiver}.`,
      )
    }
    case 'restore-drilled':
      return confirms(
        'there was no drill yet',
        `Run \`windlass drill ${check.component}\`: it must restore the last backup within ${check.maxMinutes} minutes.`,
      )
    case 'safeguard-waived':
      return confirms(
        'the release has none',
        `${safeguardRemedies[check.safeguard]}, or confirm that this is intended.`,
      )
    case 'backup-waived':
      return confirms(
        'its volumes have no backup',
        'Add `backup` to it, list it under `backups` if it is adopted, or confirm that its data is not needed.',
      )
    case 'password-kept':
      return confirms(
        'the copies cannot be read without it, and the one in the cluster is lost with the cluster',
        'Store it where people find it when the cluster is gone.',
      )
    case 'load-tested':
      return confirms('there was no load test yet', loadTestAdvice(check))
  }
}

function loadTestAdvice({ host, requestsPerSecond, isAllowed, needsLogin }: CheckOf<'load-tested'>): string {
  return [
    ...(isAllowed ? [] : [`Set \`loadTest: true\` for ${host}.`]),
    ...(needsLogin ? ['Put USER:PASSWORD of a client into the variable LOGIN.'] : []),
    `Run \`windlass load-test --rate ${requestsPerSecond}${needsLogin ? ' --auth env:LOGIN' : ''}\` from the clients' network.`,
  ].join(' ')
}

const safeguardRemedies = {
  monitoring: 'Add a component of the kind `monitoring`',
  alerts: 'Add a receiver to the `alerts` of a monitoring component, or add a watcher',
  'network-policies': 'Set `rules.defaultDeny: true`',
}
