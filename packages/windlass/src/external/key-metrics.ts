import type { ValidatorKey } from '@windlass/facts/validator-key'
import { gauge } from '@windlass/interfaces/metric'
import type { Metrics } from '@windlass/service/metrics'

export const keyCatalogue = {
  keyState: gauge('windlass_key_state', 'Is 1 for the state of a key', 'component', 'key', 'state'),
  dutiesDone: gauge('windlass_key_duties_done', 'Recent duties that it has done', 'component', 'key'),
  dutiesMissed: gauge('windlass_key_duties_missed', 'Recent duties that it has missed', 'component', 'key'),
  missesLeft: gauge('windlass_key_misses_left', 'Blocks that it may still miss before jail', 'component', 'key'),
}

/** Replaces the samples of the metrics of keys. */
export function setKeyMetrics(metric: Metrics<typeof keyCatalogue>['metric'], keys: readonly ValidatorKey[]): void {
  for (const name of Object.keys(keyCatalogue) as (keyof typeof keyCatalogue)[]) metric[name].reset()
  for (const { component, id: key, state, duties, allowance } of keys) {
    metric.keyState.set({ component, key, state }, 1)
    if (duties) metric.dutiesDone.set({ component, key }, duties.done)
    if (duties) metric.dutiesMissed.set({ component, key }, duties.missed)
    if (allowance) metric.missesLeft.set({ component, key }, allowance.misses)
  }
}
