import { type Command, Option } from 'commander'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { collect, type Run, running } from './shared-options.ts'
import { timeMs } from './time-option.ts'

/** The option of the commands that exchange data. */
export function clientsOption(): Option {
  const help = 'restart the clients of restored data (default), or leave them running or stopped'
  return new Option('--clients <how>', help).choices(['restart', 'running', 'stopped'])
}

/** Commands that back up the volumes of a release, and restore them. */
export function addBackupCommands(program: Command, run: Run): void {
  program.commandsGroup('Back up:')
  const backup = running(program.command('backup'))
    .argument('[component]', 'only this component')
    .description('back up the volumes of a release now')
    .action(run(async () => onEveryCluster((await import('../commands/backups/backup.ts')).backup)))
  // Commander gives an option that `backup` shares with a subcommand to `backup`, wherever it is on the command line.
  const inner = (name: string, execute: 'backupList' | 'backupPassword') =>
    running(backup.command(name))
      .argument('[component]', 'only this component')
      .action(
        run(async () => {
          const commands = await import('../commands/backups/backup.ts')
          return (options: object, context) => commands[execute]({ ...options, ...backup.opts() }, context)
        }),
      )
  const formerName = ['--former-name <name>', 'use the backups from when the component had this name'] as const
  inner('list', 'backupList')
    .option(...formerName)
    .description('list the snapshots and the copies outside the cluster')
  inner('password', 'backupPassword').description('create the password of the copies, and show it once')

  running(program.command('restore'))
    .argument('[component]', 'only this component, or one replica of it: database, database-0')
    .option('--at <time>', 'latest backup that is not later than this: 2026-03-31T14:00Z', timeMs)
    .addOption(new Option('--from <place>', 'where to restore from').choices(['snapshot', 'copy']))
    .option(...formerName)
    .option('--machine <name>', 'restore the copy of the server with this host name')
    .option('--tool-image <image>', 'in a cluster: image with Node.js 24 for the pod that carries a last vote')
    .addOption(clientsOption().conflicts(['beside', 'dumpTo']))
    .option('--beside', 'only create volumes with the data; the release keeps its own', false)
    .addOption(
      new Option('--dump-to <file>', 'only write the dump to a new file that only you can read').conflicts([
        'beside',
        'undo',
        'dryRun',
      ]),
    )
    .option('--undo', 'return to the data before the last restore, or before one that was interrupted', false)
    .option('--dry-run', 'only show what would be restored', false)
    .description('restore volumes from their backups; the replaced ones are kept')
    .action(run(async () => (await import('../commands/backups/restore.ts')).restore))

  running(program.command('drill'))
    .argument('[component]', 'only this component')
    .addOption(new Option('--from <place>', 'where to restore from').choices(['snapshot', 'copy']))
    .option('--dry-run', 'only show the plan', false)
    .description('prove that backups can be restored, in a closed namespace of its own')
    .action(run(async () => onEveryCluster((await import('../commands/backups/drill.ts')).drill)))

  const mirror = new Option('--mirror <host=url>', 'mirror of a registry, * for all; may be repeated').argParser(
    collect,
  )
  running(program.command('standby'))
    .addOption(mirror)
    .description('check whether each standby cluster could take over, and how far it is behind')
    .action(run(async () => (await import('../commands/backups/standby.ts')).standby))

  running(program.command('failover'))
    .requiredOption('--to <cluster>', 'cluster that becomes the active one')
    .option('--lost <cluster>', 'confirm that this cluster is off; may be repeated', collect)
    .option('--at <time>', 'restore the latest copies that are not later than this', timeMs)
    .addOption(mirror)
    .option('--dry-run', 'only show the plan', false)
    .description('move a release to a standby cluster, planned or after a loss')
    .action(run(async () => (await import('../commands/backups/failover.ts')).failover))
}
