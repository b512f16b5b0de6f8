import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { chainGate } from './simulated-release.ts'
import type { SimulatedWorld } from './simulated-world.ts'

const blockMs = 2_000

/** This is the gate of a chain that needs more than two thirds of its voting power. */
export const votersGate: ChainGateSpec = {
  ...chainGate,
  quorum: 1,
  observeBlocks: 1,
  custom: {
    quorum: 'two-thirds',
    requests: {
      head: { get: '/status', height: 'height', hash: 'hash', time: 'time' },
      hash: { get: '/block/{height}', value: 'hash' },
      peers: { get: '/status', value: 'peers' },
      power: { get: '/status', value: 'power', id: 'id' },
      validators: { get: '/status', value: 'validators.*.power', id: 'validators.*.id' },
      signers: { get: '/status', value: 'signers.*' },
    },
  },
}

/** Makes the replicas of a world the validators of one chain, with unequal voting power. Each votes while it is ready. */
export class SimulatedVoters {
  readonly #world: SimulatedWorld
  readonly #powers: readonly number[]

  constructor(world: SimulatedWorld, powers: readonly number[]) {
    this.#world = world
    this.#powers = powers
    world.call = ({ replica = 0, request }) => ({
      status: 200,
      body: JSON.stringify(this.#answer(replica, request.path)),
    })
  }

  /** Whether the chain makes blocks, also if the validator `without` is gone. */
  makesBlocks(without?: number): boolean {
    const voting = this.#voting().filter((ordinal) => ordinal !== without)
    const sum = (powers: readonly number[]) => powers.reduce((total, power) => total + power, 0)
    return 3 * sum(this.#powers.filter((_, ordinal) => voting.includes(ordinal))) > 2 * sum(this.#powers)
  }

  #voting(): readonly number[] {
    const replicas = this.#world.observe().resources.flatMap((resource) => resource.replicas)
    return replicas.filter(({ readiness }) => readiness.state === 'ready').map(({ ordinal }) => ordinal)
  }

  #answer(ordinal: number, path: string): object {
    const voting = this.#voting()
    if (!voting.includes(ordinal)) throw new Error('connection refused')
    if (path !== '/status') return { hash: `block-${path.split('/').at(-1)}` }
    const nowMs = this.#world.clock.nowMs()
    const height = 100 + Math.floor(nowMs / blockMs)
    const validators = this.#powers.map((power, number) => ({ power, id: `voter-${number}` }))
    const signers = voting.map((number) => `voter-${number}`)
    const time = new Date(nowMs).toISOString()
    return { ...validators[ordinal], height, hash: `block-${height}`, time, peers: 8, validators, signers }
  }
}
