import { type Command, Option } from 'commander'
import { exitCode } from '../command.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { collect, describing, positiveNumber, type Run, running, seconds, wholeNumber } from './shared-options.ts'
import { agoMs, aheadMs } from './time-option.ts'

/** Commands that read from a target and change nothing in it. */
export function addWatchingCommands(program: Command, run: Run): void {
  program.commandsGroup('Look:')
  describing(program.command('preflight'))
    .option('--env <name>', 'environment of the stack file')
    .option('--mirror <host=url>', 'mirror of a registry, * for all; may be repeated', collect)
    .option('--image <reference>', 'check this image instead, as a deploy would use it; may be repeated', collect)
    .option('--read-only', 'only warn of missing permissions, because another account deploys')
    .description('check whether a stack can run on its cluster or this machine, without changing anything')
    .action(run(async () => onEveryCluster((await import('../commands/preflight.ts')).preflight)))

  running(program.command('status').alias('ps'))
    .option('-w, --watch', 'keep it up to date until Ctrl-C', false)
    .description('show what runs, what is wrong, and what helps')
    .action(run(async () => (await import('../commands/status.ts')).status))

  running(program.command('health'))
    .description('report the health of the release: exit 0 healthy, 1 degraded or unknown, 2 unhealthy')
    .option('--timeout <seconds>', 'time limit for reading the state', seconds, 20)
    .option('-v, --verbose', 'show every part of the release and the usage of each component', false)
    .option('--ignore-external', 'leave problems that the release did not cause out of the exit code')
    .action(
      run(async () => onEveryCluster((await import('../commands/health.ts')).health, { apart: exitCode.unhealthy })),
    )

  running(program.command('dashboard'))
    .option('--port <port>', 'local port, 0 for a free one', wholeNumber, 0)
    .option('--allow-changes', 'let the page roll back, scale, deploy, verify and label', false)
    .option('--key-file <file>', 'file with an API key, if the detector requires one')
    .description('serve a web page that shows the release, until Ctrl-C')
    .action(run(async () => (await import('../commands/dashboard.ts')).dashboard))

  running(program.command('logs'))
    .argument('[component...]', 'only these components, or replicas of them: node, node-0')
    .option('-f, --follow', 'stream new log lines', false)
    .option('-n, --tail <lines>', 'number of earlier lines per replica, or all (default: 50)', (text) =>
      text === 'all' ? text : wholeNumber(text),
    )
    .option('--since <time>', 'only the lines of this last time, such as 10m, or since 2026-03-31T14:00Z', agoMs)
    .option('--previous', 'logs of the previous run of each replica, such as before a crash', false)
    // Docker and kubectl need this option. Here every line has its time.
    .addOption(new Option('-t, --timestamps').hideHelp())
    .description('print the logs of the replicas')
    .action(run(async () => (await import('../commands/logs.ts')).logs))

  running(program.command('exec'))
    .argument('<component>', 'a component or workload for any ready replica, or one replica: node, node-0')
    .argument('<command...>', 'the program and its arguments')
    .option('--new', 'in a one-off container of a compose service, as `docker compose run --rm`', false)
    // Habits from Docker and kubectl. Input and terminal are always passed on.
    .addOption(new Option('-i, --interactive').hideHelp())
    .addOption(new Option('-t, --tty').hideHelp())
    .addOption(new Option('-T, --no-TTY').hideHelp())
    .showHelpAfterError('hint: Write the command after --, as in `windlass exec api -- ls -l`.')
    .description('run a command in a replica')
    .action(run(async () => (await import('../commands/exec.ts')).exec))

  running(program.command('port-forward'))
    .argument('<replica>', 'a component for any ready replica, or one replica: node, node/1')
    .argument('<port>', 'name or number, with an optional local port, 0 for a free one: rpc, 0:rpc')
    .description('forward a local port to a replica, until Ctrl-C')
    .action(run(async () => (await import('../commands/port-forward.ts')).portForward))

  running(program.command('events'))
    .option('--hours <hours>', 'only those of the last hours, instead of a week', positiveNumber)
    .option('--send-test', 'let the watcher send a test to each of its receivers', false)
    .description('list what the watcher has seen')
    .action(run(async () => onEveryCluster((await import('../commands/events.ts')).events)))

  running(program.command('acknowledge'))
    .argument('[alarm]', 'its id or a part of its title, if several are open')
    .requiredOption('--until <time>', 'a time such as 2026-03-31T14:00Z, or a duration such as 8h', aheadMs)
    .description('hold back one alarm of the watcher, unless it gets worse')
    .action(run(async () => (await import('../commands/acknowledge.ts')).acknowledge))

  running(program.command('history'))
    .argument('[release]', 'release number, to show its details', wholeNumber)
    .option('--action <number>', 'show the details of a restart, a restore or another action', wholeNumber)
    .option('--prune <count>', 'keep only this many past releases, and delete the others', wholeNumber)
    .description('list releases, show one, or delete old ones')
    .action(run(async () => (await import('../commands/history.ts')).history))
}
