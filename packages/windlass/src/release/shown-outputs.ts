import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import { type PublicOutputs, readPublicOutputs } from '@windlass/rollout/public-outputs'
import type { Target } from '@windlass/target/target'
import type { CommandResult } from '../command.ts'

const longestValue = 200

/** Reads the outputs of the running release that are not secret. */
export async function runningOutputs(target: Target, signal: AbortSignal): Promise<PublicOutputs | undefined> {
  const releases = await readRecentReleases({ records: target.records, signal }).catch(() => [])
  return readPublicOutputs(target, expectedRelease(releases), signal)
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
  return { ...result, data: { ...Object(result.data), outputs }, lines: [...outputLines(outputs), ...result.lines] }
}
