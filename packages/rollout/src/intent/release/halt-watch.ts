import { chainSpanMs, sampleIntervalMs } from '@windlass/facts/chain-times'
import { askUpgradePlan, isCometBft } from '@windlass/facts/cosmos-upgrade'
import type { GateState } from '@windlass/facts/gate-state'
import { sourceOf } from '@windlass/facts/node-source'
import { spanText } from '@windlass/interfaces/duration-text'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { Observation } from '@windlass/target/observation'
import type { Workload } from '@windlass/target/resource'
import { readLoggedProgress } from '../../gates/logged-height.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** The workloads that are upgraded at one height. */
export interface Halt {
  readonly height: number
  readonly workloads: readonly Workload[]
}

/** A node that hangs must not delay the others for long. */
const callMs = 2_000
/** With an upgrade plan for its height, a node is certain to stop. It gets this long to write `upgrade-info.json`. */
const plannedHaltMs = 1_000
const longestPauseMs = 15_000

type AskedNodes = Awaited<ReturnType<typeof askHeads>>

/** Follows the nodes of all components of a halt, and tells when their chain has stopped at its height. */
export class HaltWatch {
  /** The highest block of any node so far. */
  bestHeight: number | undefined
  /** The height for which the chain's governance was last seen to plan an upgrade. */
  plannedHeight: number | undefined
  /** The next poll can wait this long. */
  pauseMs = 1_000
  readonly #halt: Halt
  #advancedAtMs = 0

  constructor(halt: Halt) {
    this.#halt = halt
  }

  get isPlanned(): boolean {
    return this.plannedHeight === this.#halt.height
  }

  /** Passes at the halt, and fails if the chain cannot stop there. It is `unknown` until a node has answered. */
  async look(context: TargetContext, observation: Observation): Promise<GateState> {
    const { height, workloads } = this.#halt
    const askedAtMs = context.clock.nowMs()
    const nodes = await askHeads(context, workloads, observation)
    const [best] = nodes.toSorted((one, other) => (other.height ?? -1) - (one.height ?? -1))
    if (best?.height !== undefined && best.height > (this.bestHeight ?? -1)) {
      this.bestHeight = best.height
      this.#advancedAtMs = context.clock.nowMs()
      const plan = await askUpgradePlan(best)
      if (plan !== undefined) this.plannedHeight = plan?.height
      const leftMs = (height - best.height) * best.spec.blockTimeSeconds * 1_000
      this.pauseMs = Math.max(sampleIntervalMs(best.spec), Math.min(longestPauseMs, leftMs / 20))
    }
    if ((this.bestHeight ?? 0) > height) return { state: 'fail', reason: `it is at height ${this.bestHeight}` }
    for (const node of nodes.filter((one) => one.height === undefined && isCometBft(one.spec)))
      if (await hasExitedAt(height, node)) return { state: 'pass', reason: `halted at height ${height}` }
    if (best === undefined || this.bestHeight === undefined) return { state: 'unknown', reason: 'no node answers' }
    if (best.height === undefined && nodes.some(({ isUnseen }) => isUnseen))
      return { state: 'waiting', reason: 'its nodes cannot be asked' }
    return this.#judge(nodes, best.spec, askedAtMs - this.#advancedAtMs)
  }

  #judge(nodes: AskedNodes, spec: ChainGateSpec, stillMs: number): GateState {
    const { height } = this.#halt
    const best = this.bestHeight ?? 0
    const isStalled = stillMs >= chainSpanMs('stall', spec)
    if (best < height - this.#unseenBlocks(nodes, spec)) {
      if (isStalled && nodes.every(({ hasFailed }) => hasFailed))
        return { state: 'fail', reason: `its nodes stopped answering at height ${best}` }
      const left = spanText((height - best) * spec.blockTimeSeconds * 1_000)
      const outlook = isStalled
        ? 'stalled; if it has halted there, press Ctrl-C and correct `upgrade.height`'
        : `about ${left} remain`
      return { state: 'waiting', reason: `at height ${best} of ${height}, ${outlook}` }
    }
    // The replacement of a node of CometBFT waits for that node itself, so it holds up no other.
    const behind = nodes.flatMap((one) =>
      !isCometBft(one.spec) && (one.height ?? height) < height - 1 ? one.name : [],
    )
    if (behind.length > 0 && !isStalled) return { state: 'waiting', reason: `${behind.join(', ')} has yet to reach it` }
    if (stillMs < (this.isPlanned ? plannedHaltMs : chainSpanMs('halt', spec)))
      return { state: 'waiting', reason: `at height ${best}, where it must stop` }
    const without = behind.length > 0 ? `, without ${behind.join(', ')}` : ''
    return { state: 'pass', reason: `halted at height ${best}${without}` }
  }

  /**
   * How far below the halt height a halted chain may seem to be. CometBFT reports the height itself, and other programs may
   * stop before that block. The last block of nodes that exit is easily missed.
   */
  #unseenBlocks(nodes: AskedNodes, spec: ChainGateSpec): number {
    const answering = nodes.filter(({ height }) => height !== undefined).length
    if (!isCometBft(spec)) return answering === 0 ? 2 : 1
    return !this.isPlanned && answering < nodes.length / 2 ? 2 : 0
  }
}

/** Whether the log of a silent node shows that it has stopped at this height. Polls easily miss the last block of a node that exits. */
async function hasExitedAt(height: number, node: AskedNodes[number]): Promise<boolean> {
  const logged = await readLoggedProgress(node, height)
  return logged.hasHalted || (node.hasFailed && logged.height === height)
}

function askHeads({ target, clock, signal }: TargetContext, workloads: readonly Workload[], seen: Observation) {
  const asked = workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    const replicas = seen.resources.find(({ id }) => id === workload.resource)?.replicas
    if (spec === undefined || replicas === undefined) return []
    return replicas.map(async ({ name, ordinal, readiness }) => {
      const node = { target, clock, signal, component: workload.component, spec, name, ordinal, callMs }
      const head = await sourceOf(spec).head(node)
      return {
        ...node,
        height: head.state === 'answered' ? head.height : undefined,
        isUnseen: head.state === 'silent' && head.isUnseen,
        hasFailed: readiness.state === 'failed',
      }
    })
  })
  return Promise.all(asked)
}
