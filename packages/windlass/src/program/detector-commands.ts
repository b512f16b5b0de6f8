import { Argument, type Command, Option } from 'commander'
import { collect, positiveCount, positiveNumber, type Run, running, seconds } from './shared-options.ts'

/** Commands that try a detector, and those for its models and for the labels that it learns from. */
export function addDetectorCommands(program: Command, run: Run): void {
  program.commandsGroup('Detector:')
  addCanaryCommands(program, run)
  addModelCommands(program.command('models').description('train, compare and choose the models of the detector'), run)
  addLabelCommands(
    program.command('labels').description('label transactions as attack or benign, to train the detector'),
    run,
  )
}

const severities = ['low', 'medium', 'high', 'critical']

function addCanaryCommands(program: Command, run: Run): void {
  const scan = program
    .command('scan')
    .argument(
      '[what...]',
      'hashes of transactions; a block, FROM..TO or FROM..latest; a file, a folder or nomad-sample',
    )
    .option('--node <url>', "JSON-RPC address of a node (default: the source of the stack's detector)")
    .option('--last <blocks>', 'scan this many of the latest blocks', positiveCount)
    .option('--follow', 'go on with new blocks until Ctrl-C', false)
    .option('--monitors-only', 'leave out the built-in rules; event monitors then search a range quickly')
    .option('--monitor <name>', 'like --monitors-only, for this monitor; may be repeated', collect)
    .option('--address <address>', 'also monitor this contract; may be repeated', collect)
    .addOption(new Option('--min-severity <severity>', 'leave out the alerts below it').choices(severities))
  describingFile(scan)
    .option('-f, --file <file>', 'stack file with the monitors (default: windlass.yaml, if there is one)')
    .option('--env <name>', 'environment of that stack file')
    .option('--component <name>', 'name of the detector, if there are several')
    .description('print the alerts for transactions, blocks or a file; exit with 6 if there are any')
    .action(run(async () => (await import('../commands/detector/scan.ts')).scan))

  asking(program.command('test-alert'))
    .argument('[monitor]', 'name of a monitor (default: the first)')
    .addOption(new Option('--severity <severity>', 'instead of that of the monitor, or high').choices(severities))
    .description('send a test alert from the running detector to its webhooks and through the watcher')
    .action(run(async () => (await import('../commands/detector/test-alert.ts')).testAlert))
}

function addModelCommands(models: Command, run: Run): void {
  const load = () => import('../commands/detector/models.ts')
  asking(models.command('list'))
    .description('list the models, with their scores on later transactions')
    .action(run(async () => (await load()).listModels))

  asking(models.command('train'))
    .addOption(kindOption())
    .option('--timeout <seconds>', 'time limit for the training', seconds, 60)
    .description('train a model on the latest transactions, and activate it unless it scores worse')
    .action(run(async () => (await load()).trainModel))

  describingFile(asking(models.command('score')))
    .argument('<export>', 'file or folder of transactions or transfers')
    .option('--model <model>', 'ID of the model (default: the active isolation forest)')
    .option('--history <export>', 'earlier transactions, which show the habits of the payers')
    .description('score each transaction of a file against those before it')
    .action(run(async () => (await import('../commands/detector/score-file.ts')).scoreFile))

  asking(models.command('activate'))
    .argument('<model>', 'ID of the model')
    .description('switch to another model')
    .action(run(async () => (await load()).activateModel))

  asking(models.command('rollback'))
    .addOption(kindOption())
    .description('switch back to the previous model')
    .action(run(async () => (await load()).rollBackModel))

  asking(models.command('delete'))
    .argument('<model>', 'ID of the model')
    .description('delete a model')
    .action(run(async () => (await load()).deleteModel))
}

function addLabelCommands(labels: Command, run: Run): void {
  const load = () => import('../commands/detector/labels.ts')
  asking(labels.command('list'))
    .description('list the labels')
    .action(run(async () => (await load()).listLabels))

  asking(labels.command('add'))
    .argument('<hash>', 'hash of the transaction')
    .addArgument(new Argument('<label>', 'attack or benign').choices(['attack', 'benign']))
    .option('--note <text>', 'reason for the label')
    .option('--author <name>', 'who gives the label')
    .option('--expires <days>', 'days after which the label no longer counts', positiveNumber)
    .description('label a transaction')
    .action(run(async () => (await load()).addLabel))

  describingFile(asking(labels.command('import')))
    .argument('<cases>', 'file of transactions or their hashes, with a column such as label or is_fraud')
    .addOption(
      new Option('--label <label>', 'label of all rows; with a label column, import only these rows').choices([
        'attack',
        'benign',
      ]),
    )
    .option('--note <text>', 'reason for the labels')
    .option('--author <name>', 'who gives the labels')
    .description('label the past cases in a file')
    .action(run(async () => (await import('../commands/detector/import-labels.ts')).importLabels))

  asking(labels.command('remove'))
    .argument('<hash>', 'hash of the transaction')
    .description('remove a label, and what was learned from it')
    .action(run(async () => (await load()).removeLabel))

  asking(labels.command('suggest'))
    .option('--limit <count>', 'number of transactions', positiveCount, 10)
    .description('suggest which transactions to label next')
    .action(run(async () => (await load()).suggestLabels))
}

/** Adds the options that select a running detector. */
function asking(command: Command): Command {
  return running(command)
    .option('--component <name>', 'name of the detector, if there are several')
    .option('--key-file <file>', 'file with an API key, if the detector requires one')
}

function kindOption(): Option {
  return new Option('--kind <kind>', 'isolation-forest needs no labels, boosted-trees learns from them')
    .choices(['isolation-forest', 'boosted-trees'])
    .default('isolation-forest')
}

/** Adds the options that say how an export is read. */
function describingFile(command: Command): Command {
  return command
    .option('--chain <chain>', 'name or ID of the chain of a file that names none (default: Ethereum)')
    .addOption(
      new Option('--unit <unit>', "whether a file's amounts are whole tokens or base units such as wei").choices([
        'whole',
        'base',
      ]),
    )
    .addOption(
      new Option('--date-order <order>', 'whether a date such as 03/04/2025 begins with its day').choices([
        'dmy',
        'mdy',
      ]),
    )
    .addOption(
      new Option('--decimal-mark <mark>', 'the mark before the decimals of an amount such as 1,250').choices([
        'point',
        'comma',
      ]),
    )
    .option('--column <name=meaning>', "what a file's column holds, such as Date=time; may be repeated", collect)
}
