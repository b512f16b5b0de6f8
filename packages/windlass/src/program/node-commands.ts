import { type Command, Option } from 'commander'
import { collect, positiveCount, type Run, running, verifying, wholeNumber } from './shared-options.ts'

/** Commands that run a chain node by hand, or work on its data directory. */
export function addNodeCommands(program: Command, run: Run): void {
  program.commandsGroup('Chain node:')
  const task = (name: 'resync' | 'prune') =>
    verifying(running(program.command(name)))
      .argument('<replica>', 'one node: node-1')
      .option('--dry-run', 'only show the plan', false)
  task('resync')
    .option(
      '--from <source>',
      'another node, or a tar archive (plain, gzip, zstd or lz4): a URL, a file, or - for a pipe',
    )
    .option(
      '--keep-dir <directory>',
      'keep this directory of the node if the source lacks it; may be repeated',
      collect,
    )
    .option('--drop-dir <directory>', 'go without this directory if the source lacks it; may be repeated', collect)
    .addOption(
      new Option('--client <client>', 'let only this client of an Ethereum node sync again').choices([
        'execution',
        'consensus',
      ]),
    )
    .option('--sha256 <digest>', 'digest that the archive must have; plain HTTP needs it')
    .option('--into <directory>', 'directory in the data of the node that gets the entries of the archive')
    .option('--strip-components <count>', 'leading directories to remove from each entry', wholeNumber)
    .option('--keep <path>', 'a further key or setting of the node, as under `ownFiles`; may be repeated', collect)
    .option('--data-path <path>', 'for a compose service with several mounts: the one that has the chain')
    .option('--tool-image <image>', 'in a cluster: image with Node.js 24 for the pods that move the data')
    .option('--undo', 'return to the data from before the last resync, if that kept it', false)
    .description('rebuild a node from a sibling or an archive, or let it sync again from its peers')
    .action(run(async () => (await import('../commands/nodes/resync.ts')).resync))
  task('prune')
    .argument('[arguments...]', 'for the client, after --: --history.chain=postmerge')
    .description('stop one Ethereum node, let its client delete old blocks, and start it again')
    .action(run(async () => (await import('../commands/nodes/node-task.ts')).nodeTask('prune')))

  const node = program.command('node').description('run a chain node by hand, or work on its data')

  node
    .command('start', { isDefault: true })
    .requiredOption('--data-dir <directory>', 'directory for blocks, state and identity')
    .option('--config <file>', 'settings as JSON; WINDLASS_ variables override them')
    .option('--genesis <file>', 'genesis.json of the chain')
    .option('--peer <address>', 'peer to connect to, such as /ip4/10.0.0.1/tcp/8545; may be repeated', collect)
    .description('run a node and show its progress until Ctrl-C')
    .action(run(async () => (await import('../commands/nodes/node-start.ts')).nodeStart))

  node
    .command('backup')
    .addOption(
      new Option('--from <url>', 'address of the metrics port of the running node')
        .env('BACKUP_SOURCE')
        .makeOptionMandatory(),
    )
    .addOption(new Option('--to <directory>', 'directory of the backups').env('BACKUP_DIRECTORY').makeOptionMandatory())
    .addOption(
      new Option('--keep <count>', 'number of backups to keep; older ones are deleted')
        .env('BACKUP_KEEP')
        .argParser(positiveCount)
        .default(28),
    )
    .description('save the chain and state of a running node, and test that they can be restored')
    .action(run(async () => (await import('../commands/nodes/node.ts')).nodeBackup))

  node
    .command('restore')
    .argument('<file>', 'backup of a node')
    .requiredOption('--data-dir <directory>', 'data directory to create')
    .option('--trust <hash>', 'hash that the last block of the backup must have')
    .description('create the data directory of a node from a backup')
    .action(run(async () => (await import('../commands/nodes/node.ts')).nodeRestore))

  node
    .command('import')
    .argument('<file>', 'RLP chain file, as `geth export` writes it')
    .requiredOption('--data-dir <directory>', 'data directory of the node')
    .option('--genesis <file>', 'genesis.json of the chain, to create the data directory with')
    .description('verify and store the blocks of a chain file')
    .action(run(async () => (await import('../commands/nodes/node.ts')).nodeImport))

  node
    .command('export')
    .argument('<file>', 'file to write')
    .requiredOption('--data-dir <directory>', 'data directory of the node')
    .option('--from <height>', 'first block (default: genesis)', wholeNumber)
    .option('--to <height>', 'last block (default: the head)', wholeNumber)
    .description('write blocks into a chain file that `geth import` reads')
    .action(run(async () => (await import('../commands/nodes/node.ts')).nodeExport))

  node
    .command('rewind')
    .requiredOption('--data-dir <directory>', 'data directory of the node')
    .requiredOption('--genesis <file>', 'genesis.json with the forks that the network follows')
    .description('set the blocks aside that contradict a genesis file, and keep a copy')
    .action(run(async () => (await import('../commands/nodes/node.ts')).nodeRewind))

  node
    .command('check')
    .requiredOption('--data-dir <directory>', 'data directory of the node')
    .option('--repair', 'delete all blocks from the first damaged one on; the node fetches them again', false)
    .description('verify every block, and the state at the head')
    .action(run(async () => (await import('../commands/nodes/node.ts')).nodeCheck))
}
