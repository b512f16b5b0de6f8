import { resolve } from 'node:path'
import type { EmbeddedNode, NodeStatus } from '@windlass/chain/run-node'
import { mayFail } from '@windlass/errors/may-fail'
import { systemClock } from '@windlass/facts/clock'
import { durationText } from '@windlass/interfaces/duration-text'
import { logText } from '@windlass/interfaces/log-text'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { type CommandContext, type CommandResult, done } from '../../command.ts'
import { untilAborted } from '../../interruption.ts'
import { liveScreen } from '../../reporters/live-screen.ts'
import { fitLines } from '../../reporters/text-layout.ts'
import type { Output } from '../../terminal.ts'

interface NodeStartFlags {
  readonly dataDir: string
  readonly config?: string
  readonly genesis?: string
  readonly peer?: readonly string[]
}

const redrawIntervalMs = 500
/** The speed of a sync is that of this many drawings. */
const measuredDrawings = 20
const shownLogLines = 8

/** Runs a node until it is interrupted: with its progress on a terminal, and with its log anywhere else. */
export async function nodeStart(flags: NodeStartFlags, context: CommandContext): Promise<CommandResult> {
  const { runNode } = await import('@windlass/chain/run-node')
  const { terminal, interruption, format } = context
  const signal = interruption.drain
  const isLive = terminal.stdout.isTerminal && format === 'text'
  const log: string[] = []
  const onLog = (line: string) => {
    if (!isLive) return terminal.stdout.write(line)
    log.push(logText(line.trimEnd()))
    log.splice(0, log.length - shownLogLines)
  }
  await using node = await runNode({ environment: variablesOf(flags, context), onLog, signal })
  if (isLive) await showProgress({ node, log, output: terminal.stdout, signal })
  else await untilAborted(signal)
  return done(undefined)
}

/** The variables that the node reads its settings from: those of this process, and the flags. */
function variablesOf(flags: NodeStartFlags, { directory, environment }: CommandContext) {
  const { dataDir, config, genesis, peer } = flags
  const flagged = omitEmpty<NodeJS.ProcessEnv>({
    WINDLASS_DATA_DIR: resolve(directory, dataDir),
    WINDLASS_CONFIG_FILE: config && resolve(directory, config),
    WINDLASS_GENESIS_FILE: genesis && resolve(directory, genesis),
    WINDLASS_BOOTSTRAP_PEERS: peer && JSON.stringify(peer),
  })
  return { ...environment, ...flagged }
}

async function showProgress(options: {
  readonly node: EmbeddedNode
  readonly log: readonly string[]
  readonly output: Output
  readonly signal: AbortSignal
}): Promise<void> {
  const { node, log, output, signal } = options
  const screen = liveScreen(output)
  const seen: Progress[] = []
  try {
    while (!signal.aborted) {
      const status = await node.status()
      const nowMs = Date.now()
      seen.push({ height: status.height, atMs: nowMs })
      const [since = { height: status.height, atMs: nowMs }] = seen.slice(-measuredDrawings)
      const lines = [...nodeLines({ status, since, nowMs }), `rpc     ${node.rpcUrl}`, '', ...log]
      screen.draw(['', ...fitLines(lines, output.stream.columns), '', 'Ctrl-C stops the node.'])
      seen.splice(0, seen.length - measuredDrawings)
      await systemClock.sleep({ ms: redrawIntervalMs, signal }).catch(mayFail())
    }
  } finally {
    screen.keep()
  }
}

/** The state of a node at one moment, to compare a later one with. */
interface Progress {
  readonly height: number
  readonly atMs: number
}

interface NodeView {
  readonly status: NodeStatus
  readonly since: Progress
  readonly nowMs: number
}

/** The state of a node in a few lines: head, sync, peers and pool. `since` is an earlier state, to measure speed. */
export function nodeLines(options: NodeView): readonly string[] {
  const { status, nowMs } = options
  const { name, chainId, height, headHash, headTimestampSeconds, peers, poolTransactions } = status
  const ageMs = Math.max(0, nowMs - headTimestampSeconds * 1_000)
  return [
    `${name} on chain ${chainId}`,
    `block   ${height}  ${headHash.slice(0, 18)}…  ${durationText(ageMs)} old`,
    `sync    ${syncText(options)}`,
    `peers   ${peers.length}`,
    `pool    ${poolTransactions} transactions`,
  ]
}

function syncText({ status, since, nowMs }: NodeView): string {
  const { lagBlocks, height, peers, outvoted } = status
  if (outvoted) return 'most peers follow a chain that this node refuses: compare its settings with theirs'
  if (lagBlocks === 0) return peers.length === 0 ? 'no peers to compare with' : 'up to date'
  const perSecond = ((height - since.height) * 1_000) / Math.max(1, nowMs - since.atMs)
  const behind = `${lagBlocks} blocks behind`
  if (perSecond <= 0) return behind
  return `${behind}, ${perSecond.toFixed(1)} blocks/s, ${durationText((lagBlocks / perSecond) * 1_000)} left`
}
