import { isDeepStrictEqual } from 'node:util'
import { generatedInputs, testSeed } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, onTestFailed, test } from 'vitest'
import {
  deleteFiles,
  type Forks,
  type Member,
  patiently,
  signers,
  startConsortium,
} from '../support/chains/consortium.ts'

/*
 * An operator makes random moves on a chain with one signer and one follower, with the real command and real nodes, and
 * follows the advice. `TRANSCRIPT=1` prints what the operator sees.
 */

const consent = '--accept-consensus-risk'
const kinds = [
  'resync',
  'stopped-resync',
  'killed-resync',
  'fork',
  'transition',
  'rollback',
  'power-cut',
  'lost-ledger',
  'lost-file',
] as const

/** Each of these patterns takes the newest blocks from a data directory. */
const ledgerFiles = ['ledger', 'ledger/*.log', 'ledger/{CURRENT,MANIFEST-*,*.ldb,*.log}', 'ledger/*', '.', '*']
/** A node can do without these. */
const otherFiles = ['ledger/reported-head', 'ledger/genesis-hash', 'ledger/LO{CK,G}', 'pool']

const circumstances = fc.record({
  isPartnerAway: fc.boolean(),
  /** Whether the operator gives the consent after a refusal, instead of taking the advice that loses nothing. */
  insists: fc.constantFrom(true, true, false),
  /** Whether a genesis is changed while the node is down. */
  isDown: fc.boolean(),
  depth: fc.integer({ min: 1, max: 4 }),
  ledgerFile: fc.constantFrom(...ledgerFiles),
  otherFile: fc.constantFrom(...otherFiles),
})
/** A round has every kind of move once. */
const round = fc
  .shuffledSubarray([...kinds], { minLength: kinds.length })
  .chain((order) => fc.tuple(...order.map((kind) => circumstances.map((drawn) => ({ kind, ...drawn })))))
type Move = typeof round extends fc.Arbitrary<readonly (infer Drawn)[]> ? Drawn : never

/** Remembers the blocks that the signer has served. */
class Client {
  readonly #member: Member
  readonly #hashes = new Map<number, string>()

  constructor(member: Member) {
    this.#member = member
  }

  /** Reads the chain again, and returns the heights whose blocks have left it. */
  async lostHeights(): Promise<readonly number[]> {
    const client = this.#member.place.node(0)
    const head = Number(await client.getBlockNumber())
    const lost: number[] = []
    for (let height = 1; height <= head || this.#hashes.has(height); height++) {
      const block = height <= head ? await client.getBlock({ blockNumber: BigInt(height) }) : undefined
      if (this.#hashes.has(height) && this.#hashes.get(height) !== block?.hash) lost.push(height)
      if (block) this.#hashes.set(height, block.hash)
      else this.#hashes.delete(height)
    }
    return lost
  }
}

/** Lists the heights that a text counts, as in `3 confirmed blocks (7 to 9)`. */
function countedHeights(text: string): readonly number[] {
  return [...text.matchAll(/(\d+) confirmed blocks? \((\d+)/g)].flatMap(([, count, from]) =>
    Array.from({ length: Number(count) }, (_, index) => Number(from) + index),
  )
}

class Operator {
  readonly #signer: Member
  readonly #follower: Member
  readonly #client: Client
  /** The last release before each change of the signer's genesis. */
  readonly #earlier: { readonly release: string; readonly forks: Forks }[] = []
  /** The log lines of the reorganisations that have already explained a loss. */
  readonly #reorgs = new Set<string>()
  /** The forks with which the signer ran when the move began. */
  #running: Forks = {}
  #isPartnerAway = false

  constructor({ signer, follower }: { readonly signer: Member; readonly follower: Member }) {
    this.#signer = signer
    this.#follower = follower
    this.#client = new Client(signer)
  }

  async play(move: Move): Promise<void> {
    this.#running = this.#signer.forks
    await this.#setPartner(move.isPartnerAway)
    await this.#signer.advances()
    await this.#expectNoLoss()
    if (move.kind === 'resync') await this.#resync(move)
    else if (move.kind === 'stopped-resync') await this.#resyncStopped(move)
    else if (move.kind === 'killed-resync') await this.#killResync()
    else if (move.kind === 'rollback') await this.#rollBack(move)
    else if (move.kind === 'power-cut') await this.#cutPower()
    else if (move.kind === 'lost-ledger') await this.#deleteLedger(move)
    else if (move.kind === 'lost-file') await this.#deleteOtherFile(move)
    else await this.#changeGenesis(move)
    await this.#signer.advances()
    await this.#expectNoLoss()
    if (!this.#isPartnerAway) await this.#alignPartner()
  }

  async finish(): Promise<void> {
    await this.#setPartner(false)
    await Promise.all([this.#signer.place.untilHealthy(), this.#follower.place.untilHealthy()])
  }

  /** Only a reorganisation, which the node logs, may drop blocks without a word. */
  async #expectNoLoss(): Promise<void> {
    const lost = await this.#client.lostHeights()
    if (lost.length === 0) return
    const { stdout } = await this.#signer.place.done(['logs', 'node'])
    const reorgs = [...stdout.matchAll(/^.* reorg .* dropped=(\d+)$/gm)].filter(([line]) => !this.#reorgs.has(line))
    for (const [line] of reorgs) this.#reorgs.add(line)
    const dropped = reorgs.reduce((sum, [, blocks]) => sum + Number(blocks), 0)
    expect(dropped, `the blocks ${lost} have left the chain unannounced`).toBeGreaterThanOrEqual(lost.length)
  }

  /** Runs a command with the consent. The operator must have read the count of what it loses, before and after. */
  async #insist(readBefore: string, ...words: string[]): Promise<void> {
    const { isDone, text } = await this.#signer.run(...words, consent)
    // A follower with the longer chain outvotes the signer. The release is then rolled back, or stays until the follower has it too.
    if (!isDone) {
      expect(text).toContain('different rules than most peers')
      if (/(serves|runs) again/.test(text)) this.#signer.describe(this.#running)
      else await this.#alignPartner()
    }
    await this.#signer.advances()
    const lost = await this.#client.lostHeights()
    expect(countedHeights(readBefore + text.slice(0, text.search(/not verified|is verified/)))).toEqual(
      expect.arrayContaining([...lost]),
    )
    if (lost.length === 0) return
    const result = text.slice(text.indexOf('not verified: '))
    expect(countedHeights(result)).toEqual(expect.arrayContaining([...lost]))
    expect(result).toMatch(/(removed-\w+-to-\d+\.rlp|ledger\.replaced-\w+|vanished-\w+-to-\d+\.json)/)
  }

  async #setPartner(isAway: boolean): Promise<void> {
    if (isAway === this.#isPartnerAway) return
    this.#isPartnerAway = isAway
    if (isAway) return void (await this.#follower.done('stop', 'node', '--yes'))
    await this.#follower.run('start', 'node')
    await this.#alignPartner()
    await this.#expectNoLoss()
  }

  /** Gives the follower the genesis of the signer, and waits until it has the same chain. */
  async #alignPartner(): Promise<void> {
    const [signer, follower] = [this.#signer, this.#follower]
    if (!isDeepStrictEqual(follower.forks, signer.forks)) {
      follower.describe(signer.forks)
      const deploy = ['deploy', '--accept-stalled-network']
      if (!(await follower.run(...deploy)).isDone) await follower.done(...deploy, consent)
    }
    const isLevel = async () => {
      const { number, hash } = await follower.head()
      return (
        number + 2n >= (await signer.head()).number &&
        (await signer.place.node(0).getBlock({ blockNumber: number })).hash === hash
      )
    }
    await expect.poll(() => isLevel().catch(() => false), patiently).toBe(true)
  }

  async #resync({ insists }: Move): Promise<void> {
    const resync = ['resync', 'node', '--yes']
    const { isDone, text } = await this.#signer.run(...resync)
    expect(isDone, text).toBe(!this.#isPartnerAway)
    if (isDone) return expect(text).not.toMatch(/--undo|empty database|not verified/)
    if (insists) return this.#insist(text, ...resync)
    expect(text).toContain('Start a peer')
    await this.#setPartner(false)
    await this.#signer.done(...resync)
  }

  async #resyncStopped({ insists, depth }: Move): Promise<void> {
    const signer = this.#signer
    await signer.done('stop', 'node', '--yes', '--accept-quorum-loss')
    await signer.done('resync', 'node', '--yes')
    if ((await signer.run('start', 'node')).isDone) return
    // The partner may also be present, and lack the last block.
    const { text } = await signer.run('health')
    expect(text).toContain('produces no block until a peer has supplied')
    if (insists && depth > 2) return this.#insist(text, 'resync', 'node', '--yes')
    await signer.done('resync', 'node', '--undo', '--yes')
  }

  /** Stops the signer, deletes files, and starts it again. Returns whether that has succeeded. */
  async #startWithout(pattern: string, { isDown }: Move): Promise<boolean> {
    const signer = this.#signer
    await signer.done(...(isDown ? ['down', '--yes'] : ['stop', 'node', '--yes', '--accept-quorum-loss']))
    deleteFiles(signer.place, pattern)
    return (await signer.run(...(isDown ? ['up', '--detach'] : ['start', 'node']))).isDone
  }

  async #deleteLedger(move: Move): Promise<void> {
    const signer = this.#signer
    if (await this.#startWithout(move.ledgerFile, move)) return
    // The partner may also be present, and lack the last block.
    const { text } = await signer.run('health')
    expect(text).toContain('produces no block until a peer has supplied')
    await this.#insist(text, 'resync', 'node', '--yes')
    expect((await signer.run('status')).text).toContain('they vanished with its ledger')
    await signer.run('deploy')
  }

  async #deleteOtherFile(move: Move): Promise<void> {
    await this.#startWithout(move.otherFile, move)
    expect((await this.#signer.run('health')).text).not.toMatch(/produces no block until|has vanished/)
  }

  async #killResync(): Promise<void> {
    await this.#setPartner(false)
    const resync = this.#signer.place.start(['resync', 'node', '--yes'])
    await resync.line(/stopping node-0/)
    resync.signal('SIGKILL')
    await resync.ended
    await this.#cutPower()
    await this.#signer.run('start', 'node')
  }

  async #cutPower(): Promise<void> {
    await this.#signer.place.cutPower()
    const { text } = await this.#signer.run('up', '--detach')
    if (text.includes('correct the cause, then run')) await this.#signer.run('up', '--detach')
  }

  async #changeGenesis({ kind, depth, isDown, insists }: Move): Promise<void> {
    const signer = this.#signer
    const { forks } = signer
    const { number, timestamp } = await signer.head()
    const [, release = ''] = /release (\d+)/.exec((await signer.run('health')).text) ?? []
    const validators = signers.map(({ address }) => address)
    const changed = (blocks: number): Forks =>
      kind === 'fork'
        ? { ...forks, shanghaiTime: Number(timestamp) + blocks }
        : { ...forks, transitions: { clique: [{ block: Math.max(1, Number(number) + blocks), validators }] } }
    if (isDown) await signer.done('down', '--yes')
    signer.describe(changed(-depth))
    const { isDone, text } = await signer.run(...(isDown ? ['up', '--detach'] : ['deploy']))
    expect([isDone, text]).toEqual([false, expect.stringContaining('lost for everybody')])
    expect(text.includes(consent), text).toBe(isDown || this.#isPartnerAway)
    if (insists) this.#earlier.push({ release, forks })
    if (insists)
      return this.#insist(
        text,
        ...(/`windlass (?:--home \S+ )?([^`]+) --accept-consensus-risk`/.exec(text)?.[1]?.split(' ') ?? ['deploy']),
      )
    // Moving a fork that has already passed would remove blocks too.
    signer.describe((kind === 'fork' ? 'shanghaiTime' : 'transitions') in forks ? forks : changed(100_000))
    await signer.done('deploy')
  }

  async #rollBack(move: Move): Promise<void> {
    const { insists } = move
    // A fork is sure to stay only while no partner can outvote it.
    if (isDeepStrictEqual(this.#earlier.at(-1)?.forks ?? this.#signer.forks, this.#signer.forks)) {
      await this.#setPartner(true)
      await this.#changeGenesis({ ...move, kind: 'fork', insists: true, isDown: false })
      await this.#setPartner(move.isPartnerAway)
    }
    this.#running = this.#signer.forks
    const earlier = this.#earlier.at(-1) ?? expect.fail('the genesis has not changed')
    const rollback = ['rollback', earlier.release, '--yes']
    const { isDone, text } = await this.#signer.run(...rollback)
    if (!isDone && !insists) return expect(text).toContain('Nothing was changed')
    this.#earlier.pop()
    this.#signer.describe(earlier.forks)
    if (!isDone) await this.#insist(text, ...rollback)
  }
}

const seed = testSeed()

test(`a confirmed block leaves the chain only after its count was shown (seed ${seed})`, {
  timeout: 3_600_000,
}, async () => {
  await using consortium = await startConsortium()
  const print = () => void process.stderr.write(`${consortium.transcript.join('\n\n')}\n`)
  onTestFailed(print)
  const operator = new Operator(consortium)
  for (const drawn of fc.sample(round, { seed, numRuns: generatedInputs(2), unbiased: true }).flat()) {
    consortium.transcript.push(`# ${JSON.stringify(drawn)}`)
    await operator.play(drawn)
  }
  await operator.finish()
  if (process.env['TRANSCRIPT']) print()
})
