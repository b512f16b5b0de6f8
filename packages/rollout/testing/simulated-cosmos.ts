import { isCodedError } from '@windlass/errors/coded-error'
import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Claim } from '@windlass/target/claim'
import type { VoterFile } from '@windlass/target/voter-file'
import { change } from '../src/change/change.ts'
import type { ActionIntent } from '../src/intent/action-intent.ts'
import { removeRelease } from '../src/intent/release/remove-release.ts'
import { restartIntent, startIntent, stopIntent } from '../src/intent/replica-intents.ts'
import type { Verdict } from '../src/records/verdict-schema.ts'
import type { Consent } from '../src/store/consent.ts'
import { extendTarget } from './extend-target.ts'
import { signingStack } from './signing-stack.ts'
import { chainGate } from './simulated-release.ts'
import { simulate } from './simulation.ts'

export const blockMs = 2_000

const requests = {
  head: { get: '/status', height: 'result.sync_info.latest_block_height', hash: 'result.hash', time: 'result.time' },
  hash: { get: '/block?height={height}', value: 'result.hash' },
  network: { get: '/status', value: 'result.network' },
  power: { get: '/status', value: 'result.power', id: 'result.id' },
  signers: { get: '/commit?height={height}', value: 'result.signers.*' },
}

/** With these requests, the keys of the validators are known too. */
export const requestsWithValidators = {
  ...requests,
  validators: { get: '/validators', value: 'result.validators.*.voting_power', id: 'result.validators.*.address' },
}

/** The ways in which a reference can fail. */
export const witnessFaults = ['refuses', 'hangs', 'is empty', 'lacks commits', 'is of another chain', 'syncs'] as const

/** What a sentry says about itself. */
export interface SentryView {
  readonly height: number
  readonly isSyncing: boolean
  readonly hasOutsidePeer: boolean
}

/** One validator of a CometBFT network that others carry, with two references and a spare machine that has its key. */
export class SimulatedCosmos {
  readonly simulation = simulate()
  readonly faults: Record<string, (typeof witnessFaults)[number]> = {}
  /** The time that a reference takes for each response. */
  readonly delaysMs: Record<string, number> = {}
  /** The key files in the node's home. */
  files: readonly VoterFile[] = [{ id: 'KEY', isConfigured: true, network: 'main' }]
  references: string[] | undefined = ['first', 'second']
  /** If set, the stack has a sentry, which syncs for this long after each start. */
  sentrySyncMs: number | undefined
  /** Whether the validator gets its blocks from the sentry. */
  needsSentry = false
  /** If set, it decides what the sentry answers, which is nothing while it returns undefined. */
  viewOfSentry: (() => SentryView | undefined) | undefined
  /** The node follows the chain, and votes, this far below its head. */
  lagBlocks = 0
  /** The voting power of the other validators. The key has 10. */
  othersPower = 90
  /** Whether the vote file can be read, as on one machine. */
  hasVoteFile = false
  hasSignedTwice = false
  /** Whether recent blocks hold evidence that the key has voted twice. */
  hasEvidence = false
  /** When the node last began to run. */
  startedAtMs = 0
  readonly #blocks: { readonly atMs: number; readonly signers: readonly string[] }[] = []
  #nextBlockMs = 0
  #ownKey: string | undefined
  #hasSpare = false
  #isHalted = false
  /** The heights at which witnesses stand still, by name. */
  readonly #frozen = new Map<string, number>()
  #lastVoteHeight: number | undefined

  constructor() {
    const { world, target } = this.simulation
    world.call = ({ component, request }) =>
      component === 'sentry' ? this.#respondAsSentry(request.path) : this.#respondAsNode(request.path)
    world.storage.write('data-a-0', 1)
    world.changes.on('change', () => this.#followNode())
    extendTarget(target, {
      keys: {
        findVoters: ({ kind, name }: Claim) =>
          kind === 'directory' && !name.startsWith('sentry') ? this.#readFiles() : [],
      },
      callReference: async (name: string, { path }: CallRequest, signal: AbortSignal) => {
        const ms = this.delaysMs[name]
        if (ms) await this.simulation.clock.sleep({ ms, signal })
        return this.#respondAs(name, path)
      },
    })
  }

  get height(): number {
    this.#makeBlocks()
    return this.#blocks.length
  }

  setSpare(isRunning: boolean): void {
    this.#makeBlocks()
    this.#hasSpare = isRunning
  }

  /** Halts the chain until the node starts again. */
  halt(): void {
    this.#makeBlocks()
    this.#isHalted = true
  }

  /** Keeps the sentry or a reference at its height, where it still answers and calls itself in sync. */
  freeze(witness: string): void {
    this.#makeBlocks()
    this.#frozen.set(witness, this.#blocks.length)
  }

  /** Makes the node crash until a command starts it again. */
  crash(): void {
    this.simulation.world.breakReplica('sim/a', 0)
  }

  /** Returns the outcome of a deploy, or the code of its refusal. */
  up(custom: object = {}, ...consents: Consent[]): Promise<string> {
    const sentries = this.sentrySyncMs === undefined ? [] : [{ name: 'sentry', described: { signs: false } }]
    const { description, rendered } = signingStack([{ name: 'a', key: 'key', volume: 'data-a-0' }, ...sentries])
    const gate: ChainGateSpec = {
      ...chainGate,
      minPeers: 0,
      quorum: 1,
      reference: this.references,
      custom: { quorum: 'none', requests, ...custom },
    }
    const sentryGate: ChainGateSpec = { ...gate, custom: { quorum: 'none', requests, signs: false } }
    const workloads = rendered.workloads.map((one) => ({
      ...one,
      gates: [...one.gates, one.component === 'sentry' ? sentryGate : gate],
    }))
    const needs = this.needsSentry ? ['sim/sentry'] : []
    const resources = rendered.resources.map((one) =>
      one.component === 'a' ? { ...one, needs: [...one.needs, ...needs] } : one,
    )
    return outcomeOf(this.simulation.deploy({ resources, workloads }, { description, consents: new Set(consents) }))
  }

  run(command: 'stop' | 'start' | 'restart', ...consents: Consent[]): Promise<string> {
    const intents = { stop: stopIntent, start: startIntent, restart: restartIntent }
    const intent: ActionIntent = intents[command](['a'], (component) => ({ component }))
    return outcomeOf(change(this.changeContext, intent, { consents: new Set(['quorum-loss', ...consents]) }))
  }

  async down(): Promise<void> {
    await removeRelease({ ...this.changeContext, environment: 'test', volumes: 'keep' })
  }

  get changeContext() {
    const { target, clock } = this.simulation
    return { target, clock, signal: new AbortController().signal, holder: 'a test', emit: () => undefined }
  }

  #followNode(): void {
    this.#makeBlocks()
    const { world } = this.simulation
    const [process] = world.applied().some(({ id }) => id === 'sim/a')
      ? world.processes().filter(({ name, body }) => name === 'a-0' && body.behaviour !== 'crash')
      : []
    this.#ownKey = process && (this.files.find(({ isConfigured }) => isConfigured)?.id ?? 'KEY')
    if (process === undefined) return
    this.startedAtMs = process.startedAtMs
    this.#isHalted = false
    this.hasSignedTwice ||= this.#hasSpare && this.#ownKey === 'KEY'
  }

  #makeBlocks(): void {
    const signers = ['OTHERS', this.#ownKey ?? '', this.#hasSpare ? 'KEY' : '']
    for (; this.#nextBlockMs <= this.simulation.clock.nowMs(); this.#nextBlockMs += blockMs)
      if (!this.#isHalted) this.#blocks.push({ atMs: this.#nextBlockMs, signers })
    if (this.#ownKey) this.#lastVoteHeight = this.#blocks.length - this.lagBlocks
  }

  #readFiles(): readonly VoterFile[] {
    this.#makeBlocks()
    return this.hasVoteFile ? this.files.map((file) => ({ ...file, lastVoteHeight: this.#lastVoteHeight })) : this.files
  }

  #respondAsNode(path: string): CallReply {
    if (this.#ownKey === undefined) throw new Error('connection refused')
    return this.#respond(path === '/status' ? `/status?height=${this.height - this.lagBlocks}` : path)
  }

  #respondAs(reference: string, path: string): CallReply | Promise<never> {
    const fault = this.faults[reference]
    if (fault === 'refuses') throw new Error('connection refused')
    if (fault === 'hangs') return new Promise<never>(() => undefined)
    if (fault === 'is empty' || (fault === 'lacks commits' && path.startsWith('/commit')))
      return { status: 200, body: '{}' }
    if (fault === 'is of another chain') return this.#respond(path, { network: 'test', signers: ['OTHERS'] })
    if (path === '/status' && this.#frozen.has(reference))
      return this.#respond(`/status?height=${this.#frozen.get(reference)}`)
    const syncing = { sync_info: { latest_block_height: 20, catching_up: true }, time: 40 }
    return this.#respond(path, fault === 'syncs' ? syncing : {})
  }

  /** A syncing sentry advances through old blocks, or stands at the last one if the chain has halted. */
  #respondAsSentry(path: string): CallReply {
    if (this.viewOfSentry) return this.#respondWith(this.viewOfSentry(), path)
    const { world, clock } = this.simulation
    const startedAtMs = world.processes().find(({ name }) => name === 'sentry-0')?.startedAtMs ?? 0
    const progress = (clock.nowMs() - startedAtMs) / (this.sentrySyncMs ?? 1)
    const identity = { id: 'SENTRY', power: 0 }
    const frozenHeight = this.#frozen.get('sentry')
    if (path === '/status' && frozenHeight) return this.#respond(`/status?height=${frozenHeight}`, identity)
    if (progress >= 1 && !this.#isHalted) return this.#respond(path, identity)
    const height = this.#isHalted ? this.#blocks.length : 1 + Math.floor(progress * 100)
    const status = { ...identity, sync_info: { latest_block_height: height, catching_up: true } }
    return this.#respond(path === '/status' ? `/status?height=${height}` : path, status)
  }

  #respondWith(view: SentryView | undefined, path: string): CallReply {
    if (view === undefined) throw new Error('connection refused')
    const { height, isSyncing, hasOutsidePeer } = view
    return this.#respond(path === '/status' ? `/status?height=${height}` : path, {
      id: 'SENTRY',
      power: 0,
      node_info: { id: 'sentry' },
      sync_info: { latest_block_height: height, catching_up: isSyncing },
      peers: hasOutsidePeer ? [{ node_info: { id: 'outsider' } }] : [],
    })
  }

  #respond(path: string, overrides: object = {}): CallReply {
    this.#makeBlocks()
    const height = Number(/eight=(\d+)/.exec(path)?.[1] ?? this.#blocks.length)
    const { atMs = 0, signers } = this.#blocks[height - 1] ?? {}
    const time = new Date(atMs)
    const header = { time, height, evidence_hash: this.hasEvidence ? 'EVIDENCE' : undefined }
    const evidence = {
      evidence: this.hasEvidence ? [{ value: { vote_a: { height: 1, validator_address: 'KEY' } } }] : [],
    }
    const block = { hash: `block-${height}`, time, signers, block_metas: [{ header }], block: { evidence } }
    const status = { sync_info: { latest_block_height: height }, network: 'main', id: this.#ownKey, power: 10 }
    const validators = [
      { address: 'OTHERS', voting_power: String(this.othersPower) },
      { address: 'KEY', voting_power: '10' },
    ]
    return { status: 200, body: JSON.stringify({ result: { ...block, ...status, validators, ...overrides } }) }
  }
}

async function outcomeOf(command: Promise<{ readonly state: string; readonly verdict?: Verdict }>): Promise<string> {
  try {
    const { verdict } = await command
    return [verdict?.outcome, ...(verdict?.unverified.map(({ what }) => what) ?? [])].join(': ')
  } catch (error) {
    if (isCodedError(error)) return error.code
    throw error
  }
}
