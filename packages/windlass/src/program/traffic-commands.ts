import { type Command, Option } from 'commander'
import { describing, milliseconds, ofStackFile, positiveCount, type Run, running } from './shared-options.ts'

/** Commands about the requests that a release gets. */
export function addTrafficCommands(program: Command, run: Run): void {
  program.commandsGroup('Traffic:')
  running(program.command('promote'))
    .description('let the new version of a canary or blue-green release go on to its next step')
    .action(run(async () => (await import('../commands/promote.ts')).promote))

  running(program.command('abort'))
    .description('send all requests back to the old version, and roll the release back')
    .action(run(async () => (await import('../commands/promote.ts')).abort))

  describing(program.command('load-test'))
    .option('--env <name>', 'environment of the stack file')
    .option('--rate <requests>', 'requests per second', positiveCount, 100)
    .addOption(new Option('--for <time>', 'how long, such as 10m').argParser(milliseconds).default(600_000, '10m'))
    .option('--requests <file>', 'JSON file with method, path, headers and body of each request (default: usual calls)')
    .option('--auth <source>', 'env:VARIABLE or file:PATH with USER:PASSWORD or a token')
    .option('--address <address>', 'address of the ingress, if its host name does not lead there yet')
    .description('measure how many requests the ingress of a stack bears, where the stack allows it')
    .action(run(async () => ofStackFile((await import('../commands/load-test.ts')).loadTest)))
}
