import { outputsInUse } from '@windlass/rollout/deploy-progress'
import { type PublicOutputs, readPublicOutputs } from '@windlass/rollout/public-outputs'
import type { CommandResult } from '../command.ts'
import type { Running } from '../load/running-release.ts'

const longestValue = 200

/** Reads the outputs that the running release uses, except for secret ones. The notes name newer ones that are not in use. */
export async function runningOutputs(
  { target, release }: Running,
  signal: AbortSignal,
): Promise<{ readonly outputs: PublicOutputs | undefined; readonly notes: readonly string[] }> {
  const written = await readPublicOutputs(target, release, signal)
  const outputs = outputsInUse(written, release)
  const notes = Object.entries(written ?? {}).flatMap(([job, values]) => {
    const unused = Object.entries(values).filter(([name, value]) => value !== outputs?.[job]?.[name])
    if (unused.length === 0) return []
    const shown = outputLines({ [job]: Object.fromEntries(unused) }).join(', ')
    return `The last run of ${job} wrote outputs that are not in use (${shown}). The next deploy replaces those in use, unless you pass --keep-outputs.`
  })
  return { outputs, notes }
}

/** Returns one line for each output, under the name that a stack file uses: `contracts.address: 0x5FbD…`. */
export function outputLines(outputs: PublicOutputs = {}): readonly string[] {
  return Object.entries(outputs).flatMap(([job, values]) =>
    Object.entries(values).map(([name, value]) => {
      const text = value.replaceAll(/\p{Cc}+/gu, ' ')
      return `${job}.${name}: ${text.length > longestValue ? `${text.slice(0, longestValue)} …` : text}`
    }),
  )
}

/** Adds outputs to the result of a command. They come first, so that the verdict stays last. */
export function withOutputsShown(result: CommandResult, outputs: PublicOutputs | undefined): CommandResult {
  return { ...result, data: { ...result.data, outputs }, lines: [...outputLines(outputs), ...result.lines] }
}
