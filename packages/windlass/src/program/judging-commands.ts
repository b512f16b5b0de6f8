import { type Command, Option } from 'commander'
import { exitCode } from '../command.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { judgingNodes } from './node-options.ts'
import {
  collect,
  describing,
  milliseconds,
  ofStackFile,
  positiveCount,
  positiveNumber,
  type Run,
  running,
  seconds,
  verifying,
} from './shared-options.ts'

/** Commands that assess the running release and recommend what to do. */
export function addJudgingCommands(program: Command, run: Run): void {
  running(program.command('diagnose'))
    .argument('[component]', 'only findings about this component')
    .option('--timeout <seconds>', 'time limit for reading the state', seconds, 20)
    .description('explain what is wrong, the likely cause, and what to do')
    .action(run(async () => onEveryCluster((await import('../commands/diagnose.ts')).diagnose)))

  const verify: Command = judgingNodes(verifying(running(program.command('verify'))))
    .option(
      '--timeout <seconds>',
      'time limit for all gates together; with --node, how long to wait for a yes',
      seconds,
    )
    .addOption(
      new Option(
        '--checked <component>',
        'close the open checks of this component that you have completed by hand; may be repeated',
      )
        .argParser(collect)
        .conflicts('node'),
    )
    .description('run all gates of the running release again, or judge nodes that others deploy')
  const ofRelease = run(async () =>
    onEveryCluster((await import('../commands/verify.ts')).verify, { apart: exitCode.failed }),
  )
  const ofNodes = run(async () => (await import('../commands/nodes/verify-nodes.ts')).verifyNodes)
  verify.action((...called) => (verify.getOptionValue('node') ? ofNodes : ofRelease)(...called))

  running(program.command('capacity'))
    .addOption(
      new Option('--for <time>', 'how long to measure, such as 30s or 10m')
        .argParser(milliseconds)
        .default(0, 'a single measurement'),
    )
    .addOption(
      new Option('--since <time>', 'use the history in Prometheus instead, such as 30d').argParser(milliseconds),
    )
    .option('--write <file>', 'write the recommended values to this stack file')
    .description('recommend requests, limits, replicas and volume sizes from measured use')
    .action(run(async () => (await import('../commands/capacity.ts')).capacity))

  describing(program.command('go-live'))
    .option('--env <name>', 'environment of the stack file')
    .option('--probe [image]', 'test connections from temporary pods; the image must contain node')
    .option('--confirmed <id>', 'ID of an item that you tested by hand, which is remembered; may be repeated', collect)
    .option('--note <text>', 'what to remember about these confirmations')
    .option('--expires <days>', 'days for which they count', positiveNumber, 90)
    .option('--report <file>', 'write a page in Markdown for a security review')
    .description('check whether a release is ready for real traffic')
    .action(run(async () => ofStackFile((await import('../commands/go-live.ts')).goLive)))

  program
    .command('evaluate')
    .argument('[file]', 'labelled rows, or transactions to simulate attacks in (default: a sample of mainnet)')
    .option('--budget <alerts>', 'alerts allowed per day', positiveNumber, 50)
    .option('--seeds <count>', 'number of repetitions with different random seeds', positiveCount, 10)
    .option('--label <column>', 'column with the label (default: found by its name)')
    .option('--report <file>', 'write tables and curves to this HTML file')
    .description('measure what the detector finds: simulated attacks in real transactions, or labelled data')
    .action(run(async () => (await import('../commands/detector/evaluate.ts')).evaluate))
}
