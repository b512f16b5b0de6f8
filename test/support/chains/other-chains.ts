import type { Place } from '../harness/place.ts'

/** What `health` prints, with its lines joined. */
export async function healthText(place: Place): Promise<string> {
  return (await place.run(['health'])).stdout.replaceAll(/\s+/g, ' ')
}

/** The exit code of a command, and all that it prints with its lines joined. */
export async function outcomeOf(place: Place, words: readonly string[]): Promise<[number | null, string]> {
  const { exitCode, stdout, stderr } = await place.run(words)
  return [exitCode ?? null, `${stderr}${stdout}`.replaceAll(/\s+/g, ' ')]
}
