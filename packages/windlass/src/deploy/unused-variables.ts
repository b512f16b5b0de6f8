import { readFileSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseEnvFile } from '@windlass/interfaces/env-file'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import type { Stack } from '@windlass/stack/stack'
import type { StoredRecords } from '@windlass/target/stored-record'

/**
 * Names the variables that no component receives from the `.env` beside a stack file, if it was edited since the last release. This concerns
 * only a stack whose releases leave that file out, as those of `init` do.
 */
export async function unusedVariableWarnings(
  stack: Stack,
  stackFile: string,
  stored: StoredRecords,
): Promise<readonly string[]> {
  const path = join(dirname(stackFile), '.env')
  const stats = statSync(path, { throwIfNoEntry: false })
  const isLeftOut = Object.values(stack.components).some((one) => 'files' in one && one.files?.includes('!.env'))
  if (!isLeftOut || !stats?.isFile()) return []
  const last = latestRelease(await readIntactReleases(stored))
  if (last === undefined || stats.mtimeMs <= last.createdAtMs) return []
  const mentioned = new Set(JSON.stringify(stack).match(/\w+/g))
  const unused = Object.entries(parseEnvFile(readFileSync(path)).values).flatMap(([name, value]) =>
    value && !mentioned.has(name) ? name : [],
  )
  if (unused.length === 0) return []
  return [
    `No component receives ${unused.join(', ')} from .env. If one needs it, add \`${unused[0]}: { from: env }\` to its \`secretEnv\`.`,
  ]
}
