import { prometheusMetrics } from '@windlass/interfaces/foreign-metrics'
import type { ComponentOf } from '@windlass/stack/component'
import { select } from '../../../promql/select.ts'
import type { Pods } from '../../../promql/series-labels.ts'
import type { Alert } from './alert.ts'

/** Each client's counter of the attestations that it has sent. */
const attestations = {
  lodestar: { name: 'vc_published_attestations_total', labels: {} },
  lighthouse: { name: 'vc_signed_attestations_total', labels: { status: 'success' } },
  prysm: { name: 'validator_successful_attestations', labels: {} },
  teku: { name: 'validator_duties_performed_total', labels: { type: 'attestation', result: 'success' } },
} as const

export function validatorAlerts(pods: Pods, client: ComponentOf<'validator'>['client']): readonly Alert[] {
  const { name, labels } = attestations[client]
  const sent = `sum by (namespace, pod) (increase(${select({ name }, { ...pods, ...labels })}[10m]))`
  return [
    {
      name: 'ValidatorMissesAttestations',
      // A client that never attested has no such series.
      expr: `max by (namespace, pod) (${select(prometheusMetrics.up, pods)}) == 1 unless ${sent} > 0`,
      // After a start it looks for a doppelganger for up to three epochs, and then waits for its slot.
      forMinutes: 30,
      severity: 'critical',
      summary: 'Validator {{ $labels.pod }} sends no attestations',
      description: 'It runs, but misses its duties: each of its active keys is fined in every epoch.',
    },
  ]
}
