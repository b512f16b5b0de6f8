import { statSync } from 'node:fs'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import { secretsOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'
import type { StoredRecords } from '@windlass/target/stored-record'
import type { CommandContext } from '../command.ts'
import { envFilePath, foundVariables } from '../target/env-files.ts'

/**
 * Names the variables that no component receives from the `.env` beside a stack file, if it was edited since the last release. This concerns
 * only a stack whose releases leave that file out, as those of `init` do.
 */
export async function unusedVariableWarnings(
  stack: Stack,
  context: CommandContext,
  stored: StoredRecords,
): Promise<readonly string[]> {
  const components = Object.values(stack.components)
  const stats = statSync(envFilePath(context), { throwIfNoEntry: false })
  if (!stats || !components.some((one) => 'files' in one && one.files?.includes('!.env'))) return []
  const last = latestRelease(await readIntactReleases(stored))
  if (last === undefined || stats.mtimeMs <= last.createdAtMs) return []

  const names = Object.entries(foundVariables(context).values).flatMap(([name, value]) => (value ? name : []))
  const received = components.flatMap(secretsOf).flatMap(({ source }) => (source.from === 'env' ? source.variable : []))
  const fixed = names.filter(
    (name) => !received.includes(name) && components.some((one) => 'env' in one && name in one.env),
  )
  // Backups and checks have secrets of their own.
  const mentioned = new Set(JSON.stringify(stack).match(/\w+/g))
  const unused = names.filter((name) => !mentioned.has(name))
  return [
    unused.length > 0 &&
      `No component receives ${unused.join(', ')} from .env. If one needs it, add \`${unused[0]}: { from: env }\` to its \`secretEnv\`.`,
    fixed.length > 0 &&
      `The stack file sets ${fixed.join(', ')} under \`env\`, so the values in .env have no effect. To use one, move it to \`secretEnv\`.`,
  ].filter((one) => typeof one === 'string')
}
