import type { GoLiveResult } from '../../../packages/windlass/src/commands/go-live.ts'
import type { Surroundings } from '../../support/harness/running-command.ts'
import type { CommandPlace } from './command-place.ts'

/** Results of `windlass go-live`, by check id. */
export async function goLiveChecks(
  place: CommandPlace,
  options: { readonly words?: readonly string[]; readonly surroundings?: Surroundings } = {},
): Promise<ReadonlyMap<string, GoLiveResult>> {
  const { words = [], surroundings } = options
  const { stdout } = await place.start(['go-live', ...words, '--json'], surroundings).ended
  const { checks }: { readonly checks: readonly GoLiveResult[] } = JSON.parse(stdout)
  return new Map(checks.map((check) => [check.id, check]))
}
