import { hash } from 'node:crypto'
import type { CallReply } from '@windlass/interfaces/caller'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { goodBody, type SimulatedBody, type SimulatedReplica, simulatedResource } from './simulated-body.ts'
import { chainGate } from './simulated-release.ts'
import { simulate } from './simulation.ts'

export const flaws = [
  'ends',
  'hangs',
  'fails its probe',
  'loses its peers',
  'loses its power',
  'stands still',
  'cannot be read',
] as const

/** A version of the program of a validator. */
export interface Version extends Partial<SimulatedBody> {
  readonly image: string
  readonly flaw?: (typeof flaws)[number] | undefined
  /** The time from its readiness to its flaw. */
  readonly flawAfterMs?: number
  /** The node is silent for this long after its start. */
  readonly migratesMs?: number
  /** The node begins at block 0, and adds this many blocks a second. */
  readonly syncsPerSecond?: number
  /** The node's sync adds the blocks of this time at once. */
  readonly burstMs?: number
  /** Whether it reports the height of its network. */
  readonly knowsTarget?: boolean
  /** By default, its chain has a reference node. */
  readonly hasReference?: boolean
  /** By default, each node has a key of its own. */
  readonly key?: string
  readonly signs?: boolean
  readonly remoteSigner?: boolean
  /** The node's blocks are those of this branch. */
  readonly branch?: string
}

const requests = {
  head: { get: '/status', height: 'height', hash: 'hash' },
  hash: { get: '/block/{height}', value: 'hash' },
  target: { get: '/status', value: 'target' },
  peers: { get: '/status', value: 'peers' },
  power: { get: '/status', value: 'power', id: 'key' },
}
const firstHeight = 1_000_000
const blockMs = 2_000
/** The shares of the blocks that need a second round, and of the requests that get no answer. */
const lateShare = 0.05
const lostShare = 0.01

/**
 * Validators of a network that others carry. Good nodes are not perfect either: blocks come at uneven times, requests get lost,
 * and a node that has started needs up to 10 s to find peers, and up to 5 s more to catch up.
 */
export class SimulatedValidators {
  readonly simulation = simulate()
  /** The nodes whose voting power the chain has taken. */
  readonly jailed = new Set<string>()
  /** The keys that nodes have got behind the back of Windlass, by name. */
  readonly copiedKeys = new Map<string, string>()
  referenceBranch: string | undefined
  readonly #seed: number
  readonly #blockTimesMs = [this.simulation.clock.nowMs()]
  #calls = 0

  constructor(seed: number) {
    this.#seed = seed
    const { world, target, clock } = this.simulation
    const observe = world.observe.bind(world)
    world.observe = () => {
      const seen = observe()
      const resources = seen.resources.map((one) => ({
        ...one,
        replicas: one.replicas.map((it) => this.#observed(it)),
      }))
      return { ...seen, resources }
    }
    world.call = ({ component, replica, request }) => this.#answer(`${component}-${replica}`, request.path)
    const callReference = async (_: unknown, { path }: { readonly path: string }) =>
      reply(path, { height: this.#heightAt(clock.nowMs()) }, this.referenceBranch)
    Object.assign(target, { callReference })
  }

  /** A number from 0 to 1 that depends only on the seed and on what it is for. */
  chance(purpose: string): number {
    return hash('sha256', `${this.#seed} ${purpose}`, 'buffer').readUInt32BE() / 2 ** 32
  }

  /** Deploys one chain for each entry, with the usual time of observation. */
  deploy(versions: Readonly<Record<string, Version>>, more?: Parameters<typeof this.simulation.deploy>[1]) {
    return this.simulation.deploy(releaseOf(versions), { observe: { defaultMs: 20_000 }, ...more })
  }

  #heightAt(atMs: number): number {
    const times = this.#blockTimesMs
    for (let lastMs = times.at(-1) ?? 0; lastMs <= atMs; times.push(lastMs)) {
      const rounds = this.chance(`round ${times.length}`) < lateShare ? 3 : 1
      lastMs += rounds * blockMs * (0.5 + this.chance(`block ${times.length}`))
    }
    return firstHeight + times.findLastIndex((timeMs) => timeMs <= atMs)
  }

  #processOf(name: string) {
    const { world, clock } = this.simulation
    const replica: SimulatedReplica | undefined = world.processes().find((one) => one.name === name)
    if (replica === undefined) return undefined
    const version = replica.body as SimulatedBody & Version
    const readyAtMs = replica.startedAtMs + version.readyAfterMs
    const flawAtMs = readyAtMs + (version.flawAfterMs ?? 0)
    return { version, readyAtMs, flawAtMs, flaw: clock.nowMs() >= flawAtMs ? version.flaw : undefined }
  }

  #observed(replica: ObservedReplica): ObservedReplica {
    const { flaw, flawAtMs = 0 } = this.#processOf(replica.name) ?? {}
    const { readiness } = replica
    if (flaw === 'ends') return { ...replica, restarts: 1, lastEnd: { atMs: flawAtMs, detail: 'exited with code 2' } }
    if (flaw === 'fails its probe')
      return { ...replica, readiness: withCondition({ ...readiness, state: 'progressing', reason: 'NotReady' }) }
    if (flaw === 'cannot be read')
      return { ...replica, readiness: withCondition({ ...readiness, state: 'unknown', reason: 'Unknown' }) }
    return replica
  }

  #answer(name: string, path: string): CallReply {
    const nowMs = this.simulation.clock.nowMs()
    const process = this.#processOf(name)
    if (process === undefined || process.version.behaviour === 'crash') throw new Error('connection refused')
    const { version, readyAtMs, flaw, flawAtMs } = process
    const openAtMs = readyAtMs + (version.migratesMs ?? 0)
    if (nowMs < openAtMs) throw new Error('connection refused')
    // The seed 0 loses nothing, for tests of one certain course.
    const isLost = this.#seed > 0 && this.chance(`call ${this.#calls++}`) < lostShare
    if (flaw === 'hangs' || isLost) throw new Error('timed out')
    const peeredAtMs = openAtMs + 10_000 * this.chance(`peers ${name} ${readyAtMs}`)
    const isInStep = nowMs >= peeredAtMs + 5_000 * this.chance(`sync ${name} ${readyAtMs}`)
    const isStuck = flaw === 'stands still' || flaw === 'loses its peers'
    const followed = this.#heightAt(isStuck ? flawAtMs : isInStep ? nowMs : readyAtMs - version.readyAfterMs)
    const { syncsPerSecond, burstMs = 1, knowsTarget, key = name } = version
    const syncedMs = Math.floor(((isStuck ? flawAtMs : nowMs) - openAtMs) / burstMs) * burstMs
    return reply(
      path,
      {
        height: syncsPerSecond === undefined ? followed : Math.floor((syncedMs / 1000) * syncsPerSecond),
        target: knowsTarget ? this.#heightAt(nowMs) : undefined,
        peers: flaw === 'loses its peers' || nowMs < peeredAtMs ? 0 : 8,
        power: flaw === 'loses its power' || this.jailed.has(name) ? 0 : 10,
        key: this.copiedKeys.get(name) ?? key,
      },
      version.branch,
    )
  }
}

function reply<Status extends { readonly height: number }>(path: string, status: Status, branch = 'block'): CallReply {
  const height = path === '/status' ? status.height : Number(path.split('/').at(-1))
  const exists = height > 0 && height <= status.height
  return { status: 200, body: JSON.stringify({ ...status, hash: exists ? `${branch}-${height}` : undefined }) }
}

function releaseOf(versions: Readonly<Record<string, Version>>): Rendered {
  const entries = Object.entries(versions)
  return {
    resources: entries.map(([name, version]) =>
      simulatedResource({ id: `sim/${name}`, body: { ...goodBody, replicas: 1, ...version } }),
    ),
    workloads: entries.map(([component, { replicas = 1, hasReference = true, signs, remoteSigner }]) => {
      const gate: ChainGateSpec = {
        ...chainGate,
        minPeers: replicas === 1 ? 0 : 1,
        maxLagBlocks: 3,
        quorum: 1,
        custom: { requests, quorum: 'none', signs, remoteSigner },
        reference: hasReference ? 'http://reference.example' : undefined,
      }
      return {
        component,
        resource: `sim/${component}`,
        replicas,
        turnoverMs: 310_000,
        rolling: { kind: 'one-at-a-time', quorum: 1 },
        gates: [{ kind: 'replicas-ready' }, gate],
      }
    }),
  }
}
