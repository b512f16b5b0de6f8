import { isDeepStrictEqual } from 'node:util'
import { consentOptions } from '../../packages/windlass/src/program/consent-options.ts'
import { pathOf } from '../../packages/windlass/src/program/help.ts'
import { createProgram } from '../../packages/windlass/src/program/program.ts'
import { table } from './markdown-table.ts'

const program = createProgram(process).command
type Command = typeof program

interface DescribedOption {
  /** `--file` */
  readonly name: string
  /** `-f, --file <file>` */
  readonly flags: string
  readonly meaning: string
}

/** An option is explained only once if at least this many commands declare it in the same words. */
const minSharingCommands = 4

const help = program.createHelp()
const commands = withSubcommands(program)
const consents = new Map(Object.values(consentOptions))
const sharedOptions = findSharedOptions()

/** Returns the usage, arguments and options of a command such as `set image`. The empty path means the program. */
export function commandReference(path: string): string {
  const command = commands.find((one) => pathOf(one) === path)
  if (command === undefined) throw new Error(`there is no command ${path}`)
  const options = optionsOf(command)
  const rows = [
    ...command.registeredArguments
      .filter(({ description }) => description !== '')
      .map((argument) => [code(argument.name()), help.argumentDescription(argument)]),
    ...options.filter((option) => !isShared(option)).map(optionRow),
  ]
  const others = options.filter(isShared).map(({ name }) => code(name))
  if (command.options.some(({ flags }) => consents.has(flags))) others.push('[consents](#consents)')

  const paragraphs = [`${code(help.commandUsage(command))}: ${command.description()}`]
  if (rows.length > 0) paragraphs.push(table(['argument', 'meaning'], rows))
  if (others.length > 0) paragraphs.push(`[Shared options](#shared-options): ${others.join(', ')}.`)
  return paragraphs.join('\n\n')
}

/** Returns the table of the options that many commands have. */
export function sharedOptionsTable(): string {
  return table(['option', 'meaning'], sharedOptions.map(optionRow))
}

/** Returns the table of the flags that accept a risk, with the commands that take each. */
export function consentsTable(): string {
  const rows = [...consents].map(([flag, meaning]) => {
    const accepting = commands.filter(({ options }) => options.some(({ long }) => long === flag))
    return [code(flag), meaning, accepting.map(pathOf).toSorted().join(', ')]
  })
  return table(['flag', 'meaning', 'commands'], rows)
}

function withSubcommands(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)]
}

/** Returns the options that the help of a command shows, except for consents. */
function optionsOf(command: Command): readonly DescribedOption[] {
  return command.options
    .filter(({ hidden, flags }) => !hidden && !consents.has(flags))
    .map((option) => ({
      name: option.long ?? option.flags,
      flags: option.flags,
      meaning: `${option.mandatory ? 'required: ' : ''}${help.optionDescription(option)}`,
    }))
}

/** Finds the options that many commands have. Where one name has several meanings, only the most frequent is shared. */
function findSharedOptions(): readonly DescribedOption[] {
  const all = commands.flatMap(optionsOf)
  const usesOf = (option: DescribedOption) => all.filter((other) => isDeepStrictEqual(other, option)).length
  return [...Map.groupBy(all, ({ name }) => name).values()]
    .flatMap((variants) => variants.toSorted((a, b) => usesOf(b) - usesOf(a)).slice(0, 1))
    .filter((option) => usesOf(option) >= minSharingCommands)
}

function isShared(option: DescribedOption): boolean {
  return sharedOptions.some((shared) => isDeepStrictEqual(shared, option))
}

function optionRow({ flags, meaning }: DescribedOption): readonly string[] {
  return [code(flags), meaning]
}

function code(text: string): string {
  return `\`${text}\``
}
