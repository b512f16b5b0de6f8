import { globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { bytesToHex } from 'viem'
import { expect } from 'vitest'
import { cliqueGenesis, cliqueSigners } from '../../../packages/chain/testing/clique-chain.ts'
import { Place } from '../harness/place.ts'

/** Further lines in the `config` of a genesis. */
export type Forks = Readonly<Record<string, unknown>>

export const signers = cliqueSigners(1)
export const patiently = { timeout: 120_000, interval: 500 }

/** Deletes the files and folders that match a pattern in the data of the first node. */
export function deleteFiles({ home }: Place, pattern: string): void {
  const paths = globSync(join(home, 'data/node-0', pattern))
  expect(paths, `nothing matches ${pattern}`).not.toEqual([])
  for (const path of paths) rmSync(path, { recursive: true })
}

/** One stack of a Clique network, with one node. */
export class Member {
  readonly name: string
  readonly place: Place
  /** The forks in its stack file. */
  forks: Forks = {}
  readonly #settings: object
  readonly #transcript: string[]

  constructor(name: string, place: Place, { settings, transcript }: { settings: object; transcript: string[] }) {
    this.name = name
    this.place = place
    this.#settings = settings
    this.#transcript = transcript
    this.describe({})
  }

  describe(forks: Forks): void {
    this.forks = forks
    const { p2p, rpc, metrics } = this.place.ports
    const genesis = cliqueGenesis({ signers, timestampSeconds: 0, config: { clique: { period: 1 }, ...forks } })
    const ports = { p2p, rpc, ws: rpc + 1, metrics }
    const node = { kind: 'chain', replicas: 1, observeBlocks: 1, ports, genesis, ...this.#settings }
    const environments = { local: { target: 'local', timeouts: { readySeconds: 45 } } }
    this.place.write('windlass.yaml', JSON.stringify({ name: 'poa', components: { node }, environments }))
  }

  /** Runs a command with the output that a user gets by default. */
  async run(...words: string[]): Promise<{ readonly isDone: boolean; readonly text: string }> {
    const { exitCode, stdout, stderr } = await this.place.run(words, { environment: { WINDLASS_VERBOSE: '0' } })
    this.#transcript.push(`${this.name}$ windlass ${words.join(' ')}\n${stderr}${stdout}exit code ${exitCode}`)
    return { isDone: exitCode === 0, text: `${stderr}${stdout}`.replaceAll(/\s+/g, ' ') }
  }

  async done(...words: string[]): Promise<string> {
    const { isDone, text } = await this.run(...words)
    expect(isDone, `${this.name}: windlass ${words.join(' ')}: ${text}`).toBe(true)
    return text
  }

  head() {
    return this.place.node(0).getBlock()
  }

  /** Waits until the node has added blocks. */
  async advances(blocks = 2n): Promise<void> {
    const height = () =>
      this.head().then(
        ({ number }) => number,
        () => -1n,
      )
    await expect.poll(height, patiently).toBeGreaterThanOrEqual(0n)
    await expect.poll(height, patiently).toBeGreaterThanOrEqual((await height()) + blocks)
  }
}

/** Starts the only signer of a chain and a follower, which list each other under `peers`. */
export async function startConsortium() {
  await using opened = new AsyncDisposableStack()
  const [first, second] = [opened.use(await Place.make()), opened.use(await Place.make())]
  const peersOf = ({ ports }: Place) => [`/ip4/127.0.0.1/tcp/${ports.p2p}`]
  for (const { privateKey } of signers) first.write('signers/node-0', bytesToHex(privateKey))
  const transcript: string[] = []
  const signing = { peers: peersOf(second), signers: { from: 'file', path: 'signers' } }
  const signer = new Member('signer', first, { settings: signing, transcript })
  const follower = new Member('follower', second, { settings: { peers: peersOf(first) }, transcript })
  await Promise.all([signer, follower].map((member) => member.done('up', '--detach')))
  await follower.advances(4n)
  const places = opened.move()
  return { signer, follower, transcript, [Symbol.asyncDispose]: () => places.disposeAsync() }
}
