import { statSync } from 'node:fs'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import { secretsOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'
import type { StoredRecords } from '@windlass/target/stored-record'
import type { CommandContext } from '../command.ts'
import { envFilePath, foundVariables } from '../target/env-files.ts'

interface UnusedVariables {
  /** All of them, for the details of the release. */
  readonly names: string[]
  readonly warnings: readonly string[]
}

/**
 * Finds the variables that no component receives from the `.env` beside a stack file, and warns of those that are new since the last
 * deploy. This concerns only a stack whose releases leave that file out, as those of `init` do.
 */
export async function unusedVariables(
  stack: Stack,
  context: CommandContext,
  stored: StoredRecords,
): Promise<UnusedVariables | undefined> {
  const components = Object.values(stack.components)
  const stats = statSync(envFilePath(context), { throwIfNoEntry: false })
  if (!stats || !components.some((one) => 'files' in one && one.files?.includes('!.env'))) return undefined
  const given = Object.entries(foundVariables(context).values).flatMap(([name, value]) => (value ? name : []))
  const received = components.flatMap(secretsOf).flatMap(({ source }) => (source.from === 'env' ? source.variable : []))
  const isFixed = (name: string) =>
    !received.includes(name) && components.some((one) => 'env' in one && name in one.env)
  // Backups and checks have secrets of their own.
  const mentioned = new Set(JSON.stringify(stack).match(/\w+/g))
  const names = given.filter((name) => !mentioned.has(name))

  const releases = await readIntactReleases(stored)
  const last = latestRelease(releases)
  if (last === undefined || stats.mtimeMs <= last.createdAtMs) return { names, warnings: [] }
  const known = releases.flatMap((release) => release.details?.unusedVariables ?? [])
  const unused = names.filter((name) => !known.includes(name))
  // The edit may have been to one of these, so they are named after each.
  const fixed = given.filter(isFixed)
  const warnings = [
    unused.length > 0 &&
      `No component receives ${unused.join(', ')} from .env. If one needs it, add \`${unused[0]}: { from: env }\` to its \`secretEnv\`.`,
    fixed.length > 0 &&
      `The stack file sets ${fixed.join(', ')} under \`env\`, so the values in .env have no effect. To use one, move it to \`secretEnv\`.`,
  ].filter((one) => typeof one === 'string')
  return { names, warnings }
}
