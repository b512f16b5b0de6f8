import { type Command, Help, type HelpConfiguration, type Option } from 'commander'
import { examples } from './examples.ts'

const firstScreen = `Usage: windlass COMMAND, or windlass COMMAND --help

Start    init      write a stack file
         up        start everything, with a web page
         down      stop everything; data is kept
Change   plan      check the file and show what would change
         deploy    apply your edits, verify them, or roll back
         rollback  return to an earlier release
         restart   restart without deploying edits; also stop, start
Look     status    what runs, what is wrong, and what helps
         health    healthy or not, with an exit code for scripts
         verify    check the running release again
         logs      what the programs print
         history   what each release changed
         exec      run a command beside a program
Protect  backup    save the data; also restore
         scan      look for attacks, and try your monitors

All commands: windlass help all
`

/** These commands have many options, of which only the listed ones are usual. */
const usualOptions: Readonly<Record<string, readonly string[]>> = {
  plan: ['--file', '--env', '--component', '--image'],
  deploy: ['--file', '--env', '--component', '--image', '--dry-run', '--timeout', '--strict'],
  up: ['--file', '--detach', '--watch', '--boot', '--free-ports', '--yes'],
  rollback: ['--file', '--env', '--component', '--dry-run', '--restore', '--yes'],
  restore: ['--file', '--env', '--at', '--undo', '--dry-run', '--yes'],
  resync: ['--file', '--env', '--from', '--undo', '--dry-run', '--yes'],
  verify: ['--file', '--env', '--timeout', '--node', '--facts', '--may-stop', '--is-back'],
}

/** A refusal names the consent that lifts it, so users need not find these in the help. */
const alwaysRare =
  /^--(accept-.*|abandon-migration|cancel-upgrade|force-conflicts|no-backup|no-rollback|start-stopped|observe)$/
const rareHeading = 'Rare options:'

/** Lays out the help of a command: its examples, the usual options, then the rare ones. */
export const helpLayout: HelpConfiguration = {
  showGlobalOptions: true,
  // A flag is off unless it is given, so its default is not worth a line.
  optionDescription: (option) =>
    option.defaultValue === false ? option.description : new Help().optionDescription(option),
  commandDescription(command) {
    const path = pathOf(command)
    const lines = (examples[path] ?? []).map((words) => `  windlass ${path} ${words}`.trimEnd())
    return [command.description(), ...(lines.length > 0 ? ['', 'Examples:', ...lines] : [])].join('\n')
  },
  groupItems(all, visible, groupOf) {
    const groups = [...new Help().groupItems(all, visible, groupOf)]
    return new Map(groups.toSorted(([a], [b]) => Number(a === rareHeading) - Number(b === rareHeading)))
  },
}

/** Gives the program its short first screen and `help all`, and sets the rare options of all its commands apart. */
export function addHelp(program: Command): void {
  for (const command of program.commands) groupOptions(command)
  program.configureHelp({ ...helpLayout, formatHelp: () => firstScreen })
  program
    .command('help', { hidden: true })
    .argument('[command...]', 'a command, or all')
    .action((names: readonly string[]) => {
      if (names[0] === 'all') program.configureHelp(helpLayout).help()
      let command = program
      for (const name of names)
        command =
          command.commands.find((one) => [one.name(), ...one.aliases()].includes(name)) ??
          program.error(`error: unknown command '${name}'`)
      command.help()
    })
}

function groupOptions(command: Command): void {
  const usual = usualOptions[pathOf(command)]
  const isRare = ({ long = '' }: Option) => (usual ? !usual.includes(long) : alwaysRare.test(long))
  for (const option of command.options.filter(isRare)) option.helpGroup(rareHeading)
  for (const inner of command.commands) groupOptions(inner)
}

/** Returns the words between `windlass` and the arguments, such as `set image`. */
export function pathOf(command: Command): string {
  return command.parent ? `${pathOf(command.parent)} ${command.name()}`.trim() : ''
}
