import { styleText } from 'node:util'
import { withoutPasswords } from '@windlass/stack/copies-address'

export interface Output {
  readonly isTerminal: boolean
  /** Output that is redrawn in place needs the stream itself. */
  readonly stream: NodeJS.WriteStream
  /** Aborts once nothing can be written any more: after `windlass logs | head`, or in a closed terminal. */
  readonly abandoned: AbortSignal
  write(text: string): void
}

export type Style = 'bold' | 'dim' | 'red' | 'green' | 'yellow' | 'cyan'

/** The output of a command: data goes to `stdout`, diagnosis to `stderr`. */
export interface Terminal {
  readonly stdout: Output
  readonly stderr: Output
  /** Colours `text` if colours are wanted (NO_COLOR, FORCE_COLOR, `--no-color`, not a terminal). */
  readonly style: (style: Style, text: string) => string
  /** Asks for one line; `undefined` if there is no terminal to answer from, or if `deadline` aborts first. */
  ask(question: string, deadline?: AbortSignal): Promise<string | undefined>
}

/** The terminal of this process. */
export function processTerminal(options: {
  readonly color: boolean
  readonly streams: Pick<NodeJS.Process, 'stdin' | 'stdout' | 'stderr'>
}): Terminal {
  const { color, streams } = options
  return {
    stdout: outputTo(streams.stdout),
    stderr: outputTo(streams.stderr),
    style: (style, text) => (color ? styleText(style, text, { stream: streams.stdout }) : text),
    async ask(question, deadline) {
      if (streams.stdin.isTTY !== true || isInBackground()) return undefined
      const { createInterface } = await import('node:readline/promises')
      const lines = createInterface({ input: streams.stdin, output: streams.stderr })
      try {
        return await lines.question(question, { signal: deadline })
      } catch (error) {
        if (deadline?.aborted) return undefined
        throw error
      } finally {
        lines.close()
      }
    },
  }
}

/** Whether another process group has the terminal, as under `timeout`. The kernel would stop this process if it read from it. */
function isInBackground(): boolean {
  const { existsSync, readFileSync } = process.getBuiltinModule('node:fs')
  const { spawnSync } = process.getBuiltinModule('node:child_process')
  // The fields after the name of the program are: state, parent, group, session, terminal, and the group of the terminal.
  const fields = existsSync('/proc/self/stat')
    ? readFileSync('/proc/self/stat', 'utf8').replace(/^.*\)/s, '')
    : spawnSync('ps', ['-o', 'state=,ppid=,pgid=,sess=,tty=,tpgid=', '-p', `${process.pid}`], { encoding: 'utf8' })
        .stdout
  const [, , group, , , foreground] = fields?.trim().split(/\s+/) ?? []
  return Number(foreground) > 0 && foreground !== group
}

function outputTo(stream: NodeJS.WriteStream): Output {
  const abandoned = new AbortController()
  stream.on('error', () => abandoned.abort())
  return {
    isTerminal: stream.isTTY === true,
    stream,
    abandoned: abandoned.signal,
    write: (text) => {
      // A stored release may have a password in the destination of its copies, and many commands show releases.
      if (!abandoned.signal.aborted) stream.write(withoutPasswords(text))
    },
  }
}
