import { existsSync } from 'node:fs'
import { mayFail } from '@windlass/errors/may-fail'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import type { ComponentOf } from '@windlass/stack/component'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { secretVariables } from '../target/env-files.ts'
import { secretReader } from '../target/read-secret.ts'

type SecretSource = ComponentOf<'detector'>['secrets'][string]

/** Reads a one-line secret of a stack from where a deploy takes it. Returns `undefined` if this machine does not have it. */
export async function readStackSecret(
  stack: Stack,
  source: SecretSource | undefined,
  context: CommandContext,
): Promise<string | undefined> {
  if (source?.from === 'env') return (await readVariable(stack, source.variable, context))?.trim() || undefined
  if (source?.from !== 'file' && source?.from !== 'literal') return undefined
  return secretReader({})(source).catch(mayFail())
}

async function readVariable(stack: Stack, variable: string, context: CommandContext): Promise<string | undefined> {
  if (stack.target !== 'local') return secretVariables(context, 'cluster')[variable]
  if (!existsSync(context.home)) return secretVariables(context, 'local')[variable]
  await using target = (await import('../target/open-local.ts')).openLocal(context)
  const releases = await readIntactReleases({ records: target.records, signal: context.interruption.drain })
  return target.secretVariable(variable, latestRelease(releases)?.rendered)
}
