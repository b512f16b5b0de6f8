import { usedOutputs } from '@windlass/stack/job-outputs'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { BuildAttempt } from '@windlass/target/builds'
import type { Target } from '@windlass/target/target'
import { readOpenChange } from '../store/open-change.ts'
import type { PublicOutputs } from './public-outputs.ts'
import type { Release } from './release.ts'

/** A deploy on one machine that its releases do not show: it is building, is between two releases, or has ended in a build. */
export interface DeployProgress {
  readonly isRunning: boolean
  /** The state as a clause: `a deploy is building web`. */
  readonly summary: string
  readonly build?: BuildAttempt | undefined
}

/** Reads the state of an unfinished deploy, if there is one. `newest` is the last release in the history. */
export async function readDeployProgress(
  target: Target,
  newest: Release | undefined,
  signal: AbortSignal,
): Promise<DeployProgress | undefined> {
  if (target.builds === undefined) return undefined
  const build = target.builds.attempts().at(-1)
  if (build?.state === 'running') return { isRunning: true, summary: `a deploy is building ${build.component}`, build }
  const open = await readOpenChange({ records: target.records, signal })
  if (open?.isDeploy && (await target.lock.inspect({ signal }))?.holder === open.by)
    return { isRunning: true, summary: 'a deploy is under way' }
  if (build === undefined || build.isSuperseded || build.startedAtMs < (newest?.createdAtMs ?? 0)) return undefined
  const end = build.state === 'failed' ? 'failed' : 'was interrupted'
  return { isRunning: false, summary: `the last deploy ${end} in the build of ${build.component}`, build }
}

/** Returns the outputs that the components of a release use. Its jobs may have written newer ones. */
export function outputsInUse(
  written: PublicOutputs | undefined,
  release: Release | undefined,
): PublicOutputs | undefined {
  if (written === undefined) return undefined
  const used: PublicOutputs = release?.description?.outputs ?? {}
  const references = Object.values<object>(componentsIn(release?.description)).flatMap(usedOutputs)
  const jobs = Object.entries(written).map(([job, values]) => {
    // A release does not follow the outputs that no component uses.
    const differs = references.some(
      (one) => one.job === job && one.name in values && values[one.name] !== used[job]?.[one.name],
    )
    if (!differs) return [job, values]
    const entries = Object.entries(values).map(([name, value]) => [name, used[job]?.[name] ?? value])
    return [job, Object.fromEntries(entries)]
  })
  return Object.fromEntries(jobs)
}
