interface FileStep {
  /** `write` gives a file this text. `patch` applies the text as a diff. */
  readonly kind: 'write' | 'patch'
  readonly section: string
  readonly path: string
  readonly text: string
}

export interface CommandStep {
  readonly kind: 'command'
  readonly section: string
  readonly line: string
  readonly exitCode: number
  /** Text that the command must print. */
  readonly output: string
  /** The command is repeated until it prints that text. */
  readonly isRepeated: boolean
  /** The command keeps running while the guide goes on. */
  readonly isLongRunning: boolean
}

export type Step = FileStep | CommandStep

const headingOrBlock = /^#+ (?<heading>[^\n]+)|^```(?<language>\w*)(?: title="(?<path>[^"]+)")?\n(?<text>.*?)^```$/gms

/** Extracts the files and commands from the Markdown of a guide. docs/development/testing.md has the conventions. */
export function parseSteps(markdown: string): Step[] {
  const steps: Step[] = []
  let section = ''
  for (const { groups = {} } of markdown.matchAll(headingOrBlock)) {
    const { heading, language, path, text = '' } = groups
    if (heading !== undefined) section = heading
    else if (path !== undefined) steps.push({ kind: language === 'diff' ? 'patch' : 'write', section, path, text })
    else if (language === 'sh') steps.push(...commandLines(text).map((line) => parseCommand(line, section)))
  }
  return steps
}

function commandLines(block: string): string[] {
  return block.split(/(?<![\\|])\n/).filter((line) => line.trim() !== '' && !line.startsWith('#'))
}

function parseCommand(line: string, section: string): CommandStep {
  const comment = /\s# (.*)$/.exec(line)?.[1] ?? ''
  return {
    kind: 'command',
    section,
    line,
    exitCode: Number(/exits with (\d+)/.exec(comment)?.[1] ?? 0),
    output: /prints: (.*)/.exec(comment)?.[1] ?? '',
    isRepeated: comment.includes('soon prints:'),
    isLongRunning: comment.includes('until Ctrl-C'),
  }
}

/** Applies a diff as text, as a reader would. Throws unless the old lines of each hunk occur exactly once. */
export function applyPatch(original: string, diff: string): string {
  let text = `\n${original}`
  for (const hunk of diff.split(/^@@.*\n/m).filter(Boolean)) {
    const lines = hunk.replace(/\n$/, '').split('\n')
    const without = (sign: string): string =>
      lines
        .filter((line) => !line.startsWith(sign))
        .map((line) => `\n${line.slice(1)}`)
        .join('')
    const parts = text.split(`${without('+')}\n`)
    if (parts.length !== 2)
      throw new Error(`The file has these lines ${parts.length - 1} times, not once:${without('+')}`)
    text = parts.join(`${without('-')}\n`)
  }
  return text.slice(1)
}
