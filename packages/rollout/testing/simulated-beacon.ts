import type { Clock } from '@windlass/facts/clock'
import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { DutiesGateSpec } from '@windlass/interfaces/gate-spec'

const slotsPerEpoch = 32
const slotMs = 12_000
export const epochMs = slotsPerEpoch * slotMs

/** A beacon API with the times of mainnet, which begins in epoch 10. */
export class SimulatedBeacon {
  readonly spec: DutiesGateSpec
  /** The entries of the keys that the chain knows, by index. */
  readonly validators: { pubkey: string; slashed: boolean; activation_epoch: string; exit_epoch: string }[]
  /** The first key proposes in these slots. */
  proposals: readonly number[] = []
  isInCommittee = false
  /** The newest slots have no block, which the sync distance does not show. */
  emptySlots = 0
  /** Whether the proposals of the next epoch have the slots of the present one. */
  misnumbersSlots = false
  attests = (_index: number, _epoch: number) => true
  requests = 0
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #genesisMs: number

  constructor(clock: Pick<Clock, 'nowMs'>, keys: number) {
    this.#clock = clock
    this.#genesisMs = clock.nowMs() - 10 * epochMs
    const publicKeys = Array.from({ length: keys }, (_, index) => `0x${String(index).padStart(8, '0').repeat(12)}`)
    this.spec = { kind: 'validator-duties', chain: 'node', nodes: 1, publicKeys, waitMs: 0 }
    const active = { slashed: false, activation_epoch: '0', exit_epoch: '18446744073709551615' }
    this.validators = publicKeys.map((pubkey) => ({ pubkey, ...active }))
  }

  get slot(): number {
    return Math.floor((this.#clock.nowMs() - this.#genesisMs) / slotMs)
  }

  get workload() {
    return {
      component: 'validators',
      resource: 'validators',
      replicas: 1,
      rolling: { kind: 'together' },
      gates: [this.spec],
    } as const
  }

  readonly call = async ({ request }: { readonly request: CallRequest }): Promise<CallReply> => {
    this.requests++
    return { status: 200, body: JSON.stringify({ data: this.#answer(request) }) }
  }

  #answer({ path, body = 'null' }: CallRequest): unknown {
    const epoch = Number(path.split('/').at(-1))
    const asked = JSON.parse(body)
    const pubkey = this.spec.publicKeys[0]
    if (path.endsWith('/spec')) return { SLOTS_PER_EPOCH: `${slotsPerEpoch}`, SLOT_DURATION_MS: `${slotMs}` }
    if (path.endsWith('/genesis')) return { genesis_time: `${this.#genesisMs / 1_000}` }
    if (path.endsWith('/syncing')) return { head_slot: `${this.slot - this.emptySlots}`, sync_distance: '0' }
    if (path.endsWith('/validators')) {
      const ids = new Set(asked.ids)
      return this.validators.flatMap((validator, index) =>
        ids.has(validator.pubkey) ? { index: `${index}`, validator } : [],
      )
    }
    const epochsAhead = epoch - Math.floor(this.slot / slotsPerEpoch)
    if (path.includes('/duties/proposer/') && epochsAhead >= 0)
      return this.proposals
        .filter((slot) => Math.floor(slot / slotsPerEpoch) === epoch)
        .map((slot) => ({ pubkey, slot: `${this.misnumbersSlots ? slot - epochsAhead * slotsPerEpoch : slot}` }))
    if (path.includes('/duties/sync/')) return this.isInCommittee ? [{ pubkey }] : []
    if (path.includes('/liveness/'))
      return asked.map((index: string) => ({ index, is_live: this.attests(Number(index), epoch) }))
    if (!path.includes('/rewards/')) return undefined
    const rewardOf = (index: string) => (this.attests(Number(index), epoch) ? '70' : '-50')
    return {
      total_rewards: asked.map((index: string) => ({
        validator_index: index,
        source: rewardOf(index),
        target: rewardOf(index),
      })),
    }
  }
}
