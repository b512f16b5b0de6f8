/** How long the check for a second signer takes on a real Cosmos SDK chain, in seconds and in blocks. Needs `minid` on the PATH. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sourceOf } from '../packages/facts/src/ask/node-source.ts'
import { systemClock as clock } from '../packages/facts/src/clock.ts'
import { askCommits } from '../packages/facts/src/keys/commits.ts'
import { askForeignVotes, type Witness } from '../packages/facts/src/keys/foreign-votes.ts'
import { freePortRange } from '../packages/interfaces/testing/free-ports.ts'
import { chainGate } from '../packages/rollout/testing/simulated-release.ts'
import { chainPresets } from '../packages/stack/src/components/chain-presets.ts'
import { referenceCaller } from '../packages/windlass/src/target/call-reference.ts'
import { createHomes, type NodeName } from '../test/support/chains/cosmos-homes.ts'
import type { Benchmark } from './measure/version.ts'

const pollMs = 100
const longestRunMs = 600_000

export const measure: Benchmark = async ({ directory, signal: interruption }) => {
  const signal = AbortSignal.any([interruption, AbortSignal.timeout(longestRunMs)])
  const ids = await createHomes(directory, 10, 10_000)
  const port = await freePortRange(4)
  const nodes: ChildProcess[] = []
  const start = (name: NodeName, p2pPort: number, ...flags: string[]) => {
    const listen = [`--p2p.laddr=tcp://127.0.0.1:${p2pPort}`, `--rpc.laddr=tcp://127.0.0.1:${p2pPort + 1}`]
    const node = spawn('minid', ['start', `--home=${join(directory, name)}`, ...listen, ...flags], { stdio: 'ignore' })
    nodes.push(node)
    return node
  }
  const read = (path: string) => JSON.parse(readFileSync(join(directory, 'validator-0', path), 'utf8'))
  const key: string = read('config/priv_validator_key.json').address
  const reference = witnessAt(port + 1, signal)

  const figures: Record<string, number> = {}
  const check = async (name: string, expected: string, { lastVoteHeight = 0, witnesses = [reference] } = {}) => {
    const fromHeight = await heightOf(reference)
    const fromMs = performance.now()
    const { state } = await askForeignVotes(witnesses, { keys: [key], lastVoteHeight, networks: [] })
    figures[`${name}, s`] = (performance.now() - fromMs) / 1_000
    figures[`${name}, blocks`] = (await heightOf(reference)) - fromHeight
    if (state !== expected) throw new Error(`The answer for "${name}" is ${state}.`)
  }
  try {
    start('others', port)
    while ((await heightOf(reference)) < 3) await clock.sleep({ ms: pollMs, signal })
    await check('idle key', 'no')
    const validator = start('validator-0', port + 2, `--p2p.persistent_peers=${ids.get('others')}@127.0.0.1:${port}`)
    while (!(await isVoting(reference, key))) await clock.sleep({ ms: pollMs, signal })
    await check('voting spare', 'yes')
    // A frozen node casts no vote, and its RPC hangs.
    validator.kill('SIGSTOP')
    const lastVoteHeight = Number(read('data/priv_validator_state.json').height)
    const ownStop = check('own node just stopped', 'no', { lastVoteHeight })
    while ((await heightOf(reference)) < lastVoteHeight) await clock.sleep({ ms: pollMs, signal })
    await Promise.all([ownStop, check('spare just stopped', 'no')])
    await check('hanging witness', 'no', { lastVoteHeight, witnesses: [reference, witnessAt(port + 3, signal)] })
    return figures
  } finally {
    for (const node of nodes) if (node.kill('SIGKILL')) await once(node, 'exit')
  }
}

function witnessAt(rpcPort: number, signal: AbortSignal): Witness {
  const { quorum, requests } = chainPresets.cometbft
  const reference = `http://127.0.0.1:${rpcPort}`
  return {
    target: { call: () => Promise.reject(new Error('No stack runs.')), callReference: referenceCaller({}) },
    clock,
    signal,
    spec: { ...chainGate, blockTimeSeconds: 1, custom: { quorum, requests } },
    component: '',
    ordinal: 0,
    name: reference,
    reference,
  }
}

async function heightOf(node: Witness): Promise<number> {
  const head = await sourceOf(node.spec).head(node)
  return head.state === 'silent' ? 0 : head.height
}

async function isVoting(node: Witness, key: string): Promise<boolean> {
  const [commit] = await askCommits(node, (await heightOf(node)) - 1, 1)
  return commit?.signers.includes(key) ?? false
}
