import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { causes } from '../../packages/rollout/src/findings/causes.ts'
import { commandText } from '../../packages/rollout/src/store/command.ts'
import { exitCode } from '../../packages/windlass/src/command.ts'
import { runCommand } from '../support/harness/run-command.ts'

interface Usage {
  /** `--env <name>`, with their short forms. */
  readonly options: readonly string[]
  readonly examples?: string
}

const page = readFileSync(join(import.meta.dirname, '../../docs/reference/commands.md'), 'utf8')

/** Reads the help texts of a command and all commands below it. */
async function readProgram(words: readonly string[] = []): Promise<ReadonlyMap<string, Usage>> {
  const { stdout } = await runCommand({
    arguments: words.length > 0 ? [...words, '--help'] : ['help', 'all'],
    directory: import.meta.dirname,
  })
  const section = (title: string): string => new RegExp(`^${title}:\n((?: .*\n)*)`, 'm').exec(stdout)?.[1] ?? ''
  const options = [...(section('Options') + section('Rare options')).matchAll(/^ {2}(-\S.*?)(?: {2,}.*)?$/gm)].map(
    ([, flags = '']) => flags,
  )
  const listed = words.length > 0 ? section('Commands') : stdout
  const children = [...listed.matchAll(/^ {2}([a-z][\w-]*)/gm)]
    .map(([, name = '']) => name)
    .filter((name) => name !== 'help')
  const found = await Array.fromAsync(children, (name) => readProgram([...words, name]))
  return new Map([[words.join(' '), { options, examples: section('Examples') }], ...found.flatMap((map) => [...map])])
}

/** A command line in the sources: between backticks in a text, as a `command`, or as the argument of `windlass()`. */
const quotedCommand =
  /(?<=(?:\\`|command: [`'])windlass |windlass\([`'])[a-z][^`'\\\n]*|(?<=`windlass )[a-z][^`$\\\n]*(?=`)/g

describe('docs/reference/commands.md', () => {
  let commands: ReadonlyMap<string, Usage>

  beforeAll(async () => {
    commands = await readProgram()
  })

  test('has exactly one section for every command', () => {
    const names = [...commands.keys()].filter((name) => name !== '')
    const sections = [...page.matchAll(/^##+ (.+)\n\n<!-- table windlass \1 -->/gm)].map(([, name]) => name)
    expect(names.length).toBeGreaterThan(10)
    expect(sections.toSorted()).toEqual(names.toSorted())
  })

  test('has the options that the two examples in the help of each command use', () => {
    for (const [name, { examples = '' }] of commands) {
      if (name === '') continue
      expect(examples.trim().split('\n'), name).toHaveLength(2)
      const known = [...commands].flatMap(([other, { options }]) =>
        other === '' || `${other} `.startsWith(`${name} `) ? options.flatMap((flags) => flags.split(' ')) : [],
      )
      for (const flag of examples.match(/--[a-z-]+/g) ?? []) expect(known, name).toContain(flag)
    }
  })

  /** Returns the command of a line if it does not exist, or else the options that the command lacks. */
  function unknownWords(line: string): readonly string[] {
    const name = [...commands.keys()].findLast((one) => one !== '' && `${line} `.startsWith(`${one} `))
    if (name === undefined) return [line]
    const known = ['', name].flatMap((one) => commands.get(one)?.options ?? []).flatMap((flags) => flags.split(/,? /))
    const used = line.split(' -- ')[0]?.match(/(?<= )--?[a-z][a-z-]*/g) ?? []
    return used.filter((flag) => !known.includes(flag)).map((flag) => `${name} ${flag}`)
  }

  test('has every command and option that a cause advises', () => {
    const steps = Object.values(causes).flatMap(({ next }) => next({ component: 'api' }))
    expect(steps.flatMap(({ command }) => (command ? unknownWords(commandText(command)) : []))).toEqual([])
    expect(unknownWords('scale api 2 --previous')).toEqual(['scale --previous'])
  })

  test('has every command and option that a hint or another message quotes', () => {
    const sources = globSync(join(import.meta.dirname, '../../packages/*/src/**/*.ts'))
    const quoted = sources
      .filter((path) => !path.endsWith('.test.ts'))
      .flatMap((path) => readFileSync(path, 'utf8').match(quotedCommand) ?? [])
      .map((line) => line.replaceAll(/\$\{[^}]*\}?/g, ' VALUE'))
    expect(quoted.length).toBeGreaterThan(100)
    expect(quoted.flatMap(unknownWords)).toEqual([])
  })

  test('lists every exit code', () => {
    const codes = [...page.matchAll(/^\| (\d+) \|/gm)].map(([, code]) => Number(code))
    expect(codes).toEqual(Object.values(exitCode).toSorted((a, b) => a - b))
  })
})
