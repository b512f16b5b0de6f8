import { resolve } from 'node:path'
import { backUpNode } from '@windlass/chain/back-up'
import { checkDataDirectory, exportChain, importChain, rewindChain } from '@windlass/chain/data-directory'
import { restoreSnapshot } from '@windlass/chain/restore-snapshot'
import { blocksInWords } from '@windlass/interfaces/block-removal'
import { sizeText } from '@windlass/interfaces/wording'
import { type CommandContext, type CommandResult, done, exitCode } from '../../command.ts'
import { sayWarningLines } from '../../reporters/warning-lines.ts'

interface NodeImportFlags {
  readonly file: string
  readonly dataDir: string
  readonly genesis?: string
}

/** Imports an RLP chain file into the data directory of a node. */
export async function nodeImport(flags: NodeImportFlags, context: CommandContext): Promise<CommandResult> {
  const dataDir = resolve(context.directory, flags.dataDir)
  const result = await importChain({
    dataDir,
    genesisFile: flags.genesis && resolve(context.directory, flags.genesis),
    file: resolve(context.directory, flags.file),
    signal: context.interruption.drain,
    onBlock: importProgress(context.terminal.stderr.write, Date.now),
    onWarning: (warning) => sayWarningLines([warning], context),
  })
  const { imported, known, height, hash } = result
  const earlier = known === 0 ? '' : `, ${known} already existed`
  return done({ dataDir, ...result }, [
    `imported ${imported} blocks into ${flags.dataDir}${earlier}`,
    `the head is block ${height} (${hash})`,
  ])
}

const progressIntervalMs = 8_000

/** Returns a function that is called for each block, and writes every 8 seconds how far a long import is. */
export function importProgress(write: (text: string) => void, clock: () => number): (height: bigint) => void {
  let sinceMs = clock()
  let blocks = 0
  return (height) => {
    blocks++
    const passedMs = clock() - sinceMs
    if (passedMs < progressIntervalMs) return
    write(`block ${height}, ${Math.round((blocks * 1_000) / passedMs)} blocks/s\n`)
    sinceMs += passedMs
    blocks = 0
  }
}

interface NodeExportFlags {
  readonly file: string
  readonly dataDir: string
  readonly from?: number
  readonly to?: number
}

/** Exports blocks of a data directory as an RLP chain file. */
export async function nodeExport(flags: NodeExportFlags, context: CommandContext): Promise<CommandResult> {
  const exported = await exportChain({
    dataDir: resolve(context.directory, flags.dataDir),
    file: resolve(context.directory, flags.file),
    from: flags.from,
    to: flags.to,
    signal: context.interruption.drain,
  })
  return done({ file: flags.file, ...exported }, [
    `exported blocks ${exported.from} to ${exported.to} to ${flags.file}`,
  ])
}

/** Removes the blocks of a data directory that contradict a genesis file. */
export async function nodeRewind(
  flags: { readonly dataDir: string; readonly genesis: string },
  context: CommandContext,
): Promise<CommandResult> {
  const dataDir = resolve(context.directory, flags.dataDir)
  const result = await rewindChain({ dataDir, genesisFile: resolve(context.directory, flags.genesis) })
  const { removedBlocks, height, copy = dataDir } = result
  const lines = [
    `removed ${blocksInWords(height + 1, height + removedBlocks)}; the copy ${copy} stays until the peers have supplied a chain in their place`,
    `start the node with ${flags.genesis}: it syncs from there`,
  ]
  return done({ dataDir, ...result }, removedBlocks === 0 ? [`no block contradicts ${flags.genesis}`] : lines)
}

/** Verifies a data directory: every block, and the state after the head. */
export async function nodeCheck(
  flags: { readonly dataDir: string; readonly repair: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  const dataDir = resolve(context.directory, flags.dataDir)
  const check = await checkDataDirectory({ dataDir, repair: flags.repair, signal: context.interruption.drain })
  const { height, damage, wholeTo, repaired } = check
  return {
    exitCode: damage.length === 0 || repaired ? exitCode.done : exitCode.failed,
    data: { dataDir, ...check },
    lines:
      damage.length === 0
        ? [`all ${height + 1} blocks and the state after block ${height} are valid`]
        : [...damage.map(({ detail }) => detail), nextStep({ wholeTo, repaired })],
  }
}

function nextStep({ wholeTo, repaired }: { readonly wholeTo: number | undefined; readonly repaired: boolean }): string {
  if (wholeTo === undefined)
    return 'no block is valid: restore a backup, or run `windlass resync` if a peer has the chain'
  if (repaired) return `removed the blocks above ${wholeTo}: they are lost unless a peer or a backup has them`
  return `the chain is valid up to block ${wholeTo}: --repair removes the rest, which is lost unless a peer or a backup has it`
}

interface NodeBackupFlags {
  readonly from: string
  readonly to: string
  readonly keep: number
}

/** Saves the chain and the state of a running node, and tests that they can be restored. */
export async function nodeBackup(flags: NodeBackupFlags, context: CommandContext): Promise<CommandResult> {
  const { from: source, to, keep } = flags
  const directory = resolve(context.directory, to)
  const backup = await backUpNode({ source, directory, keep, signal: context.interruption.drain })
  const { file, bytes, height, hash, restoreSeconds, deleted } = backup
  return done(backup, [
    `saved the chain up to block ${height} (${hash}) to ${file}: ${sizeText(bytes)}`,
    `restoring it as a test took ${restoreSeconds} s`,
    ...deleted.map((name) => `deleted ${name}`),
  ])
}

interface NodeRestoreFlags {
  readonly file: string
  readonly dataDir: string
  readonly trust?: string
}

/** Creates the data directory of a node from a backup. */
export async function nodeRestore(flags: NodeRestoreFlags, context: CommandContext): Promise<CommandResult> {
  const dataDir = resolve(context.directory, flags.dataDir)
  const file = resolve(context.directory, flags.file)
  const signal = context.interruption.drain
  const onWarning = (warning: string) => sayWarningLines([warning], context)
  const head = await restoreSnapshot({ dataDir, file, trustedHash: flags.trust, signal, onWarning })
  return done({ dataDir, ...head }, [
    `restored ${flags.dataDir} up to block ${head.height} (${head.hash})`,
    'start the node: it compares this block with its peers and downloads the later ones',
  ])
}
