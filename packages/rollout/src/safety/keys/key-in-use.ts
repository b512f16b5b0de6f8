import { CodedError } from '@windlass/errors/coded-error'
import { hadKeyIn, stoppedTwinOf } from '@windlass/facts/shared-keys'
import { readBaseline } from '../../gates/baseline-record.ts'
import { askKeys } from '../../gates/reported-keys.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { ChangeFacts, Rule } from '../apply-rules.ts'
import { hadToStopForKey } from '../situation.ts'

/** A stopped node does not start while another votes with its last known key. A gate would notice that only after both have run. */
export const keyInUse: Rule<ChangeFacts> = {
  consent: 'double-signing',
  async riskOf({ changeContext, situation, plan: { operations, rendered } }) {
    const started = operations.flatMap((operation) => {
      const custom = chainGateOf(rendered.workloads.find(({ resource }) => resource === operation.resource))?.custom
      if (operation.kind !== 'start-replicas' || custom === undefined) return []
      return operation.replicas.map(({ name }) => ({ name, deniesKey: custom.signs === false }))
    })
    if (started.length === 0) return undefined
    const { nodes: recorded } = await readBaseline(changeContext.target.records, changeContext.signal)
    const second = started.find(({ name }) => hadToStopForKey(situation, name))?.name
    if (second !== undefined)
      return new CodedError(
        'WINDLASS_KEY_SIGNS',
        `${second} was stopped because it had the validator key of another node.`,
        {
          hint: `Windlass sees its key only once it signs again. If it has a key of its own now, run \`windlass start ${second} --accept-double-signing\`.`,
        },
      )
    for (const node of await askKeys(changeContext, rendered.workloads)) {
      // `signs: false` used to declare a remote signer, so it excuses an old pair.
      const isExcused = node.spec.custom?.signs === false && hadKeyIn(recorded)(node)
      const names = started.filter(({ deniesKey }) => !(deniesKey && isExcused)).map(({ name }) => name)
      const twin = stoppedTwinOf(node, names, recorded)
      if (twin === undefined) continue
      return new CodedError('WINDLASS_KEY_SIGNS', `${node.name} votes with the validator key that ${twin} had.`, {
        hint: `Stop ${node.name} first, and move its last vote back. If ${twin} has another key now, run \`windlass start ${twin} --accept-double-signing\`.`,
      })
    }
    return undefined
  },
}
