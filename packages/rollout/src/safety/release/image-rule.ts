import { CodedError } from '@windlass/errors/coded-error'
import type { MissingImage } from '@windlass/target/release-queries'
import type { ReleaseFacts, ReleaseRule } from './release-facts.ts'

/** Refuses a rollback that would start a container whose image is gone for good. A deploy has built or pulled its images. */
export const imagesExist: ReleaseRule = {
  exempts: ['deploy', 'halt'],
  riskOf: (facts) => refusalOf(missingImages(facts).filter(({ pull }) => pull === undefined)),
}

/** Pulls the images that a rollback lacks, before its first step. Throws `ROLLOUT_RELEASE_PRUNED`. */
export function pullFirst(
  facts: ReleaseFacts & { readonly isDryRun?: boolean | undefined; say(line: string): void },
): void {
  const missing = facts.plan.intent.kind === 'rollback' ? missingImages(facts) : []
  if (missing.length === 0) return
  facts.say(`The image of ${componentsOf(missing)} is pulled first.`)
  if (facts.isDryRun) return
  for (const { pull } of missing) pull?.()
  // The tag may name another image by now.
  const refusal = refusalOf(missingImages(facts))
  if (refusal) throw refusal
}

function missingImages({ changeContext: { target }, plan, observation }: ReleaseFacts): readonly MissingImage[] {
  const stopped = observation.resources.filter((one) => one.stopped && one.replicas.length === 0).map(({ id }) => id)
  const started = plan.operations.flatMap((one) => (one.kind === 'apply' && !one.hasRun ? one.resource : []))
  return plan.rendered.resources
    .filter(({ id }) => started.includes(id) && !stopped.includes(id))
    .flatMap((resource) => target.machine?.missingImages(resource) ?? [])
}

function refusalOf(missing: readonly MissingImage[]): CodedError | undefined {
  if (missing.length === 0) return undefined
  return new CodedError(
    'ROLLOUT_RELEASE_PRUNED',
    `Nothing was changed: this machine no longer has the image of ${componentsOf(missing)} in that release, and cannot pull it.`,
    {
      hint: 'Check out the commit that `windlass history` names for it, or name that version of the image, and deploy.',
      details: { components: missing.map(({ component }) => component) },
    },
  )
}

function componentsOf(missing: readonly MissingImage[]): string {
  return [...new Set(missing.map(({ component }) => component))].join(', ')
}
