import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError, lacksSpace } from '@windlass/errors/describe-error'
import { version } from '@windlass/interfaces/version'
import { Command, CommanderError } from 'commander'
import {
  type CommandContext,
  type CommandResult,
  type ExitCode,
  exitCode,
  FailedAction,
  shownLines,
} from '../command.ts'
import { errorLines, exitCodeOf, inEnvironment } from '../error-report.ts'
import { listenForInterruption } from '../interruption.ts'
import { commandWords } from '../load/command-words.ts'
import { showIgnoredErrors } from '../reporters/ignored-errors.ts'
import { withSignsOfLife } from '../reporters/signs-of-life.ts'
import { fitLines } from '../reporters/text-layout.ts'
import { findHome, homeBeside, stackFileAt, unwritableHome } from '../target/home.ts'
import { processTerminal } from '../terminal.ts'
import { addBackupCommands } from './backup-commands.ts'
import { addChangingCommands } from './changing-commands.ts'
import { addConsentOptions } from './consent-options.ts'
import { addDescribingCommands } from './describing-commands.ts'
import { addDetectorCommands } from './detector-commands.ts'
import { withLateOptionExplained, withProgramSetApart } from './exec-words.ts'
import { addHelp, helpLayout } from './help.ts'
import { addJudgingCommands } from './judging-commands.ts'
import { addNodeCommands } from './node-commands.ts'
import { addScriptOptions } from './script-options.ts'
import type { Run } from './shared-options.ts'
import { addTrafficCommands } from './traffic-commands.ts'
import { addWatchingCommands } from './watching-commands.ts'

interface GlobalOptions {
  readonly home?: string
  readonly json: boolean
  readonly verbose: boolean
  readonly color: boolean
}

/**
 * The command line: every command with its options and help.
 *
 * The modules of a command are loaded when it runs, so that `check` does not load those of `deploy`.
 */
export function createProgram(host: NodeJS.Process): { readonly command: Command; run(): Promise<ExitCode> } {
  let code: ExitCode = exitCode.done
  const program = new Command('windlass')
    .description('Deploys blockchain systems, verifies each rollout, and rolls back what fails.')
    .option(
      '--home <directory>',
      'state directory of the local release (default: the nearest .windlass, or WINDLASS_HOME)',
    )
    .option('--json', 'print the result as JSON', false)
    .option('--verbose', 'also print the steps and details; WINDLASS_VERBOSE=1 does the same', false)
    .option('--no-color', 'print without colours')
    .exitOverride()
    .configureHelp(helpLayout)
    .version(version, '--version', 'print the version')

  const run: Run =
    (load) =>
    async (...called) => {
      const command = called.at(-1) as Command
      const named = command.registeredArguments.map((argument, place) => [argument.name(), called[place]])
      const options = { ...Object.fromEntries(named), ...command.opts() }
      if (command.registeredArguments.length === 0 && command.args.length > 0) options.file = onlyFileOf(command)
      const global = command.optsWithGlobals<GlobalOptions>()
      // Commander gives `--verbose` to the program, although `health` has that option too.
      options.verbose ||= global.verbose
      const takesStackFile = command.options.some(({ long }) => long === '--file')
      if (takesStackFile) options.file = stackFileAt({ directory: host.cwd(), file: options.file })
      const place = { directory: host.cwd(), file: takesStackFile ? options.file : undefined }
      using interruption = listenForInterruption(host, hasTerminal(host))
      const terminal = processTerminal({ color: global.color, streams: host })
      using signsOfLife = isChanging(command) && !global.json ? withSignsOfLife(terminal) : undefined
      const context: CommandContext = {
        directory: host.cwd(),
        environment: host.env,
        home: findHome({ flag: global.home, environment: host.env, ...place }),
        format: global.json ? 'json' : 'text',
        isVerbose: global.verbose || !['', '0', 'false'].includes(host.env.WINDLASS_VERBOSE ?? ''),
        terminal: signsOfLife ?? terminal,
        signsOfLife,
        interruption,
        stackFile: place.file,
        envFiles: options.envFile,
        stackEnvironment: options.env,
        timeoutSeconds: options.timeout,
        verification: { observeSeconds: options.observe, isStrict: options.strict },
      }
      using _ignored = context.isVerbose && !global.json ? showIgnoredErrors(context.terminal) : undefined
      const other = (global.home ?? host.env.WINDLASS_HOME) === undefined ? homeBeside(place) : undefined
      if (other !== undefined && other !== context.home)
        context.terminal.stderr.write(
          `warning: This command uses ${context.home}. For the release beside the file, pass --home ${other}.\n`,
        )
      // `--env` names an environment of a stack file, so the project's stack file is used if none is given.
      if (options.env !== undefined && takesStackFile)
        options.file ??= (await import('../load/stack-file.ts')).stackFileHere(context)
      // Exit only after the other listeners have stopped the processes that would be left behind.
      interruption.force.addEventListener('abort', () => setImmediate(() => host.exit(exitCode.interrupted)))
      code = await runCommand(context, async () => {
        const execute = async () => (await load())({ ...options, ...(await componentNamesIn(options)) }, context)
        const result = await execute().catch((error: unknown) => {
          if (command.name() === 'exec') throw withLateOptionExplained(error, host.argv.slice(2), command)
          const argument = command.args.find((word) => word === options.file)
          throw withNameExplained(error, { command: command.name(), argument, directory: context.directory })
        })
        if (result.verdict === undefined) return result
        const { withVerdictShown } = await import('../reporters/verdict-report.ts')
        return withVerdictShown(result, commandWords(options, undefined, context).windlass, options.strict)
      })
    }

  addDescribingCommands(program, run)
  addWatchingCommands(program, run)
  addJudgingCommands(program, run)
  addChangingCommands(program, run)
  addBackupCommands(program, run)
  addTrafficCommands(program, run)
  addDetectorCommands(program, run)
  addNodeCommands(program, run)
  addScriptOptions(program)
  addConsentOptions(program)

  for (const command of program.commands) if (mayTakeFile(command)) command.allowExcessArguments()
  program.configureOutput({ outputError: (message, write) => write(withFittingSuggestion(message)) })
  program.showHelpAfterError('hint: `windlass --help` lists the commands, such as `down`, which stops a stack.')

  const completes = ['complete', 'completion'].includes(host.argv[2] ?? '')
  if (!completes)
    program
      .command('completion')
      .helpGroup('Describe:')
      .argument('<shell>', 'bash, zsh or fish')
      .description('print the completion script for a shell')
  if (!completes) addHelp(program)

  return {
    command: program,
    async run() {
      try {
        if (completes) {
          if (host.argv[2] === 'completion' && host.argv[3] === 'bash') {
            host.stdout.write(bashCompletion)
            return exitCode.done
          }
          const { default: addCompletion } = await import('@bomb.sh/tab/commander')
          const { ShellCompDirective } = await import('@bomb.sh/tab')
          // The shell completes file names where there is nothing else to complete.
          ShellCompDirective.ShellCompDirectiveNoFileComp = ShellCompDirective.ShellCompDirectiveDefault
          addCompletion(program, { completionCommandName: 'completion' })
        }
        await program.parseAsync(withProgramSetApart(withFlagValues(host.argv.slice(2)), program), { from: 'user' })
        return code
      } catch (error) {
        // Commander has already printed its help or the error in the arguments.
        if (error instanceof CommanderError) return error.exitCode === 0 ? exitCode.done : exitCode.usage
        throw error
      }
    },
  }
}

/** `windlass status FILE` means `--file FILE`, as `check` and `deploy` take their file in both ways. */
function mayTakeFile({ commands, registeredArguments, options }: Command): boolean {
  return commands.length + registeredArguments.length === 0 && options.some(({ long }) => long === '--file')
}

function onlyFileOf(command: Command): string | undefined {
  const [file, ...more] = command.args
  if (more.length > 0 || command.getOptionValueSource('file') === 'cli')
    command.error(`error: too many arguments for '${command.name()}'. It takes only one stack file.`)
  return file
}

/** A command that changes something offers a dry run, or asks first. */
function isChanging({ options }: Command): boolean {
  return options.some(({ long }) => long === '--dry-run' || long === '--yes')
}

function hasTerminal({ stdin, stdout, stderr }: NodeJS.Process): boolean {
  return [stdin, stdout, stderr].some(({ isTTY }) => isTTY)
}

/** Needs no `bash-completion`, and completes file names where there is nothing else to complete. */
const bashCompletion = `_windlass() {
  local word
  COMPREPLY=()
  while IFS=$'\\t' read -r word _; do
    [[ $word == :* ]] || COMPREPLY+=("$word")
  done < <(windlass complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F _windlass windlass
`

/** Runs a command and prints its result or error: data to stdout, diagnosis to stderr. */
export async function runCommand(
  context: CommandContext,
  execute: (context: CommandContext) => CommandResult | Promise<CommandResult>,
): Promise<ExitCode> {
  const { terminal, format, interruption } = context
  try {
    const result = await execute(context)
    const columns = terminal.stdout.isTerminal ? terminal.stdout.stream.columns : undefined
    const lines = format === 'json' ? documentLines(result.data) : fitLines(shownLines(result, context), columns)
    if (lines.length > 0) terminal.stdout.write(`${lines.join('\n')}\n`)
    return result.exitCode
  } catch (error) {
    const { fullDisk } = lacksSpace(error) ? await import('../target/full-disk.ts') : {}
    const explained = fullDisk?.(error, context.home) ?? unwritableHome(error, context.home) ?? error
    const failure = comesFrom(error, interruption.drain) ? interrupted : explained
    const ending = failure instanceof FailedAction ? { outcome: 'failed', verdict: failure.verdict } : {}
    if (format === 'json')
      terminal.stdout.write(`${documentLines({ error: describeError(failure), ...ending }).join('\n')}\n`)
    else terminal.stderr.write(`${inEnvironment(errorLines(failure).join('\n'), context)}\n`)
    return exitCodeOf(failure)
  }
}

const interrupted = new CodedError('WINDLASS_INTERRUPTED', 'The command was interrupted.', {
  hint: 'Run it again to continue; `windlass health` shows the current state.',
})

/** A command without data has already printed its result line by line. */
function documentLines(data: unknown): readonly string[] {
  return data === undefined ? [] : [JSON.stringify(data, null, 2)]
}

/** Whether `error` results from the abort of `signal` and is not a failure of its own. */
function comesFrom(error: unknown, signal: AbortSignal): boolean {
  if (!signal.aborted || error === undefined) return false
  return error === signal.reason || (error instanceof Error && comesFrom(error.cause, signal))
}

interface NamingOptions {
  readonly component?: string | readonly string[] | undefined
  readonly replica?: string | undefined
}

/** Lets every command take the name of a compose service, such as `Web_App`, for its component `web-app`. */
async function componentNamesIn({ component, replica }: NamingOptions): Promise<NamingOptions> {
  // No component, pod or workload has these characters. Other names stay, because that of a pod may be long or have dots.
  const isOfCompose = (name = '') => /[A-Z_]/.test(name)
  if (![component, replica].flat().some(isOfCompose)) return {}
  const { nameFrom } = await import('@windlass/stack/name')
  const convert = (name: string) => (isOfCompose(name) ? nameFrom(name) : name)
  return {
    component: typeof component === 'string' ? convert(component) : component?.map(convert),
    replica: replica && convert(replica),
  }
}

/** Maps the commands of compose, kubectl, Helm and systemctl to those that do their work here. */
const counterparts: ReadonlyMap<string, string> = new Map([
  ['run', 'up, or exec --new'],
  ['enable', 'up --boot'],
  ['disable', 'stop, or down'],
  ['apply', 'deploy'],
  ['install', 'deploy'],
  ['upgrade', 'deploy'],
  ['update', 'deploy'],
  ['reload', 'deploy, or restart'],
  ['undo', 'rollback'],
  ['kill', 'stop'],
  ['rm', 'down'],
  ['ls', 'status'],
  ['get', 'status'],
])

/** Corrects Commander's message about an unknown command. Its guess stays only if it begins with the same letter, as a typo does. */
function withFittingSuggestion(message: string): string {
  const [, error, word = '', guesses = ''] =
    /^(error: unknown command '(.*)')\n(?:\(Did you mean (?:one of )?(.*)\?\))?/.exec(message) ?? []
  if (error === undefined) return message
  const alike = guesses.split(', ').filter((guess) => guess[0] === word[0]?.toLowerCase())
  const meant = counterparts.get(word) ?? alike.join(' or ')
  return meant === '' ? `${error}\n` : `${error}\n(Did you mean ${meant}?)\n`
}

/** Compose takes the name of a service where these commands take a stack file. */
const forOneComponent: Readonly<Record<string, (name: string) => string>> = {
  deploy: (name) => `To deploy only the component ${name}, run \`windlass deploy --component ${name}\`.`,
  plan: (name) => `To plan only the component ${name}, run \`windlass plan --component ${name}\`.`,
  up: (name) => `\`windlass up\` starts all components, and \`windlass start ${name}\` a stopped one.`,
  down: (name) => `To stop only the component ${name}, run \`windlass stop ${name}\`.`,
  status: (name) => `\`windlass status\` shows all components, and \`windlass logs ${name}\` the log of one.`,
}

/** Explains the error of a command whose `argument` is a plain name instead of a stack file. Returns other errors as they are. */
function withNameExplained(
  error: unknown,
  called: { readonly command: string; readonly argument: string | undefined; readonly directory: string },
): unknown {
  const { command, argument = '', directory } = called
  const [, name] = /^(\w[\w-]*)\/?$/.exec(argument) ?? []
  const advice = forOneComponent[command]
  if (!isCodedError(error, 'STACK_UNREADABLE') || name === undefined || advice === undefined) return error
  const found = statSync(resolve(directory, name), { throwIfNoEntry: false })
  if (found && !found.isDirectory()) return error
  const reason = found ? `${name} is a folder without one` : `there is no file ${name}`
  const hints = [advice(name)]
  if (!found) hints.push(`For an environment, write --env ${name}.`)
  else if (command === 'deploy' || command === 'plan')
    hints.push(`If the folder holds manifests or a chart, \`windlass init --from ${name}\` writes a stack file.`)
  return new CodedError(error.code, `\`${command}\` takes a stack file, but ${reason}. Nothing was changed.`, {
    hint: hints.join(' '),
  })
}

/** Two flags may have a value. They must not take the argument for that, as in `rollback --keep-secrets 3` or `up --boot FILE`. */
function withFlagValues(words: readonly string[]): readonly string[] {
  const isBare = (word: string, index: number) =>
    (word === '--keep-secrets' && /^\d+$/.test(words[index + 1] ?? '')) ||
    (word === '--boot' && words.slice(0, index).includes('up') && !/^(true|false)$/.test(words[index + 1] ?? ''))
  return words.map((word, index) => (isBare(word, index) ? `${word}=true` : word))
}
