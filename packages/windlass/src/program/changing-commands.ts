import type { Command } from 'commander'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { clientsOption } from './backup-commands.ts'
import {
  choosing,
  collect,
  deploying,
  type Run,
  running,
  strict,
  trueOrFalse,
  verifying,
  wholeNumber,
} from './shared-options.ts'

const keepOutputsHelp = 'do not run changed jobs with outputs again, and deploy the rest'

/** Commands that plan or make a release. */
export function addChangingCommands(program: Command, run: Run): void {
  program.commandsGroup('Change:')
  choosing(deploying(program.command('plan')))
    .description('show what a deploy would change, without changing anything')
    .option('--keep-outputs', keepOutputsHelp, false)
    .action(run(async () => onEveryCluster((await import('../commands/deploy.ts')).plan)))

  verifying(choosing(deploying(program.command('deploy'))))
    .description('deploy a stack: plan, apply, verify, and roll back on failure')
    .option('--dry-run', 'only show the plan', false)
    .option('--at-halt', 'prepare `upgrade` for the watcher to perform; other components change now', false)
    .option('--pull [service...]', 'fetch moved image tags; those of databases and signers only when named')
    .option('--build-only', 'only build and push the images that the registry lacks', false)
    .option(
      '--yes',
      'do not ask before taking over compose containers, replacing job outputs, repeating a migration or using an outdated checkout',
      false,
    )
    .option('--keep-outputs', keepOutputsHelp, false)
    .option('--wait <boolean>', 'false: return after applying, without verification', trueOrFalse, true)
    .option('--no-rollback', 'do not roll back a failed release')
    .option('--no-backup', 'do not back up data that the release may migrate')
    .action(run(async () => (await import('../commands/deploy-clusters.ts')).deployClusters))

  verifying(deploying(program.command('up')))
    .description('deploy on this machine and show the status until Ctrl-C stops it')
    .option(
      '--yes',
      'do not ask before taking over compose containers, replacing job outputs, repeating a migration or using an outdated checkout',
      false,
    )
    .option('--keep-outputs', keepOutputsHelp, false)
    .option('-d, --detach', 'return after the deploy and leave it running', false)
    .option(
      '--boot [boolean]',
      'like --detach, and let systemd continue the release after a reboot; false: not even if a compose file asks for that',
      trueOrFalse,
    )
    .option('--allow-changes', 'let the web page roll back, scale, deploy, verify and label', false)
    .option('--watch', 'deploy again when the stack file or the code of a program changes', false)
    .option('--free-ports', 'move all ports of the stack if some are in use; remembered until `down --volumes`', false)
    .option('--no-rollback', 'do not roll back a failed release')
    .action(run(async () => (await import('../commands/up.ts')).up))

  verifying(running(program.command('restart')))
    .argument('[component...]', 'only these components, workloads or replicas: node, node-0')
    .option('--dry-run', 'only show the plan', false)
    .option('--no-backup', 'do not back up restored data before its migration runs again')
    .description('restart replicas without your edits, one at a time and each verified')
    .action(run(async () => (await import('../commands/restart.ts')).restart))

  strict(running(program.command('stop')))
    .argument('<component...>', 'components, workloads or replicas: node, node-0')
    .option('--dry-run', 'only show the plan', false)
    .showHelpAfterError('hint: Name a component or a replica, or use `down`, which stops a stack.')
    .description('stop replicas until `start`, also over deploys and reboots')
    .action(run(async () => (await import('../commands/stop.ts')).stop))

  verifying(running(program.command('start')))
    .argument('[component...]', 'components, workloads or replicas (default: all that cannot sign)')
    .option('--dry-run', 'only show the plan', false)
    .description('start replicas that `stop` has stopped, verified by their gates')
    .action(run(async () => (await import('../commands/stop.ts')).start))

  const set = program.command('set').description('change one setting of the last release in a new release')
  const setting = (command: Command): Command =>
    verifying(running(command))
      .option('--write <file>', 'also write the change to this stack file')
      .option('--dry-run', 'only show the plan', false)
      .option('--no-rollback', 'do not roll back a failed release')
      .option('--no-backup', 'do not back up data that the release may migrate')
  setting(set.command('image').argument('<component>').argument('<image>'))
    .description('set the image of a component, or its program on this machine')
    .action(run(async () => onEveryCluster((await import('../commands/set.ts')).setImage, { isChanging: true })))
  setting(set.command('config').argument('<component>').argument('<key=value...>'))
    .description('set configuration keys of a component: mining.maxHashesPerSecond=9000')
    .action(run(async () => (await import('../commands/set.ts')).setConfig))
  for (const scale of [set.command('replicas'), program.command('scale')])
    setting(scale.argument('<component>').argument('<count>', 'replicas', wholeNumber))
      .description('set the number of replicas of a component')
      .action(run(async () => (await import('../commands/set.ts')).setReplicas))

  verifying(running(program.command('rollback')))
    .argument('[release]', 'release number to roll back to (default: the previous good version)', wholeNumber)
    .option('--component <name>', 'return only this component; may be repeated', collect)
    .option('--dry-run', 'only show the plan', false)
    .option('--restore', 'also restore the backups from before later migrations; newer data is set aside', false)
    .addOption(clientsOption())
    .option('--no-backup', 'do not back up data that the rollback may migrate')
    .option(
      '--keep-secrets [boolean]',
      'false: return secrets too; true: also keep those of charts and of a failed release',
      trueOrFalse,
    )
    .option('--emergency', 'delete and recreate all workloads; nothing serves meanwhile', false)
    .option('--yes', 'do not ask for confirmation', false)
    .description('roll back to an earlier release, verified like a deploy')
    .action(run(async () => (await import('../commands/rollback.ts')).rollback))

  running(program.command('down'))
    .option('-v, --volumes', 'delete the data and the history too', false)
    .option('--leave', 'delete nothing, and hand the release back to Helm, kubectl or compose', false)
    .description('stop the release; data is kept unless --volumes is given')
    .action(run(async () => onEveryCluster((await import('../commands/down.ts')).down, { isChanging: true })))
}
