import { CodedError } from '@windlass/errors/coded-error'
import { latestRelease, readUsableReleases } from '@windlass/rollout/history'
import type { Rendered } from '@windlass/target/resource'
import { type DamagedValue, damagedValues } from '../target/env-files.ts'
import type { DeployOptions } from './deploy-options.ts'

/**
 * Throws `WINDLASS_SECRET_CUT` or `WINDLASS_SECRET_ENCODING` if a secret would get a new value that is damaged in its env file. A
 * value that is in use stays, because data or backups may be encrypted with it.
 */
export async function refuseDamagedSecrets(
  { stack, target, context }: DeployOptions,
  prepared: Rendered,
): Promise<void> {
  const damaged = damagedValues(context, stack.target === 'local' ? 'local' : 'cluster')
  if (damaged.length === 0) return
  const signal = context.interruption.drain
  const latest = latestRelease((await readUsableReleases({ records: target.records, signal })).releases)
  const deployed = latest && { resources: latest.rendered.resources, atMs: latest.finishedAtMs ?? latest.createdAtMs }
  const refused: DamagedValue[] = []
  for (const one of damaged) {
    const matches = (found: string) => found === one.value
    const keys = await target.findSecretKeys({ resources: prepared.resources, deployed, matches, signal })
    const uses = keys.filter(({ source }) => source === `the variable ${one.variable}`)
    if (uses.length > 0 && !uses.some(({ isLive }) => isLive)) refused.push(one)
  }
  const { cut, encoding } = Object.groupBy(refused, ({ damage }) => damage)
  if (encoding !== undefined)
    throw new CodedError(
      'WINDLASS_SECRET_ENCODING',
      `Nothing was changed: in the env file, the value of ${placesOf(encoding)} is not encoded in UTF-8, and some characters are lost.`,
      { hint: 'Save the file as UTF-8.', details: { variables: encoding.map(({ variable }) => variable) } },
    )
  if (cut !== undefined)
    throw new CodedError(
      'WINDLASS_SECRET_CUT',
      `Nothing was changed: in the env file, a # cuts the value of ${placesOf(cut)} short, because it is unquoted.`,
      {
        hint: 'Put the whole value in single quotes. If data or backups already use the part before the #, quote only that.',
        details: { variables: cut.map(({ variable }) => variable) },
      },
    )
}

function placesOf(values: readonly DamagedValue[]): string {
  return values.map(({ variable, line }) => (line === undefined ? variable : `${variable} (line ${line})`)).join(', ')
}
