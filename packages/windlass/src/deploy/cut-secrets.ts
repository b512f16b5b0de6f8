import { CodedError } from '@windlass/errors/coded-error'
import { latestRelease, readUsableReleases } from '@windlass/rollout/history'
import type { Rendered } from '@windlass/target/resource'
import { cutValues } from '../target/env-files.ts'
import type { DeployOptions } from './deploy-options.ts'

/**
 * Throws `WINDLASS_SECRET_CUT` if a secret would get a new value that a `#` in an env file has cut short. A value that is in use
 * stays, because data or backups may be encrypted with it.
 */
export async function refuseCutSecrets({ stack, target, context }: DeployOptions, prepared: Rendered): Promise<void> {
  const cut = cutValues(context, stack.target === 'local' ? 'local' : 'cluster')
  if (cut.size === 0) return
  const signal = context.interruption.drain
  const latest = latestRelease((await readUsableReleases({ records: target.records, signal })).releases)
  const deployed = latest && { resources: latest.rendered.resources, atMs: latest.finishedAtMs ?? latest.createdAtMs }
  const refused: string[] = []
  for (const [variable, value] of cut) {
    const matches = (found: string) => found === value
    const keys = await target.findSecretKeys({ resources: prepared.resources, deployed, matches, signal })
    const uses = keys.filter(({ source }) => source === `the variable ${variable}`)
    if (uses.length > 0 && !uses.some(({ isLive }) => isLive)) refused.push(variable)
  }
  if (refused.length === 0) return
  throw new CodedError(
    'WINDLASS_SECRET_CUT',
    `Nothing was changed: in the env file, a # cuts the value of ${refused.join(', ')} short, because it is unquoted.`,
    {
      hint: 'Put the whole value in single quotes. If data or backups already use the part before the #, quote only that.',
      details: { variables: refused },
    },
  )
}
