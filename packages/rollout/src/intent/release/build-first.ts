import { CodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { currentRelease, isHalfway, lastWorking, readHistory } from '../../records/history.ts'
import { refuseMissingPrograms } from '../../safety/release/program-rule.ts'
import type { Precaution, PrecautionFacts } from './release-context.ts'

/**
 * Builds the release directories while the old version serves, and prunes old ones. Throws `ROLLOUT_BUILD_TIMEOUT`, and
 * `ROLLOUT_PROGRAM_MISSING` if the builds have not supplied a program.
 */
export const buildFirst: Precaution = async (facts) => {
  const { changeContext, plan, isDryRun, timeoutMs, say: report } = facts
  const { builds } = changeContext.target
  if (builds === undefined || plan.intent.kind === 'rollback') return
  const { resources } = plan.rendered
  const missing = () => builds.missing(resources).map(({ component }) => component)
  if (isDryRun) {
    if (missing().length > 0) report(`A new release directory is prepared first for ${missing().join(', ')}.`)
    return
  }
  const isBuilding = missing().length > 0
  const deadline = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs)
  const signal = deadline ? AbortSignal.any([changeContext.signal, deadline]) : changeContext.signal
  await builds.build({ resources, report, signal }).catch((error: unknown) => {
    if (!deadline?.aborted) throw error
    throw new CodedError(
      'ROLLOUT_BUILD_TIMEOUT',
      `${missing()[0]} was not prepared in time, so nothing was replaced.`,
      {
        hint: 'Pass a longer --timeout. Every command under `prepare` must end by itself.',
      },
    )
  })
  if (plan.operations.length > 0)
    await builds.prune({ spared: async () => [...resources, ...(await rollbackTargets(facts))], report })
  const stack = isBuilding ? facts.description : undefined
  if (stack !== undefined) refuseMissingPrograms({ ...facts, target: changeContext.target, stack })
}

/** Returns the resources to which a rollback may lead, whether this release succeeds or fails. */
async function rollbackTargets({ changeContext, releases: known }: PrecautionFacts): Promise<readonly Resource[]> {
  const { target, signal } = changeContext
  const { releases } = await readHistory({ records: target.records, signal, known })
  const good = releases.filter((release) => release.status === 'deployed' && !isHalfway(release, releases))
  return [currentRelease(releases), lastWorking(releases), ...good.slice(-2)].flatMap(
    (release) => release?.rendered.resources ?? [],
  )
}

/** Returns the ids of the unchanged services whose release directory is gone. They must restart in the one that is built again. */
export function servicesWithoutBuild(
  { builds }: Target,
  rendered: Rendered,
  observation: Observation,
): readonly string[] {
  return rendered.resources
    .filter(({ id, digest }) => observation.resources.some((one) => one.id === id && one.digest === digest))
    .filter((resource) => !isJobWorkload(rendered, resource.id) && builds?.missing([resource])[0]?.canBuild)
    .map(({ id }) => id)
}
