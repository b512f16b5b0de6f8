import { runbookCommand } from '@windlass/rollout/advice'
import { describePlan, type PlanDescription } from '@windlass/rollout/describe-plan'
import { fieldDifference, shortenedChange, withoutDigests } from '@windlass/rollout/field-difference'
import { isHalfway, readRelease, releaseSummary } from '@windlass/rollout/history'
import { measurementLines } from '@windlass/rollout/measurement'
import { paragraphOf } from '@windlass/rollout/paragraph-of'
import type { Release } from '@windlass/rollout/release'
import { wholeTimeMs } from '@windlass/rollout/release'
import { verdictOf } from '@windlass/rollout/verdicts'
import { withoutContentHash } from '@windlass/target/resource-id'
import type { Target } from '@windlass/target/target'
import { z } from 'zod'
import type { Comparison, FieldDifference, ReleaseDetail } from '../answers.ts'
import type { ReleaseRow } from '../dashboard-state.ts'
import { assuranceOf, rolloutOf, rolloutState, type Words } from './rollout-of.ts'

/** More fields of one change are not sent: a new dashboard has thousands. */
const shownFields = 40

/** Returns the timeline, the latest first. A deploy that made several releases has one row. */
export function releaseRows(releases: readonly Release[]): readonly ReleaseRow[] {
  return releases
    .filter((release) => !isHalfway(release, releases))
    .map((release) => {
      const row = rowOf(release, releases)
      return { ...row, tookMs: wholeTimeMs({ ...release, createdAtMs: row.createdAtMs }) }
    })
    .toReversed()
}

function rowOf(release: Release, releases: readonly Release[]): ReleaseRow {
  const { intent } = release
  const verdict = verdictOf(release)
  const row = {
    ...releaseSummary(release, releases),
    paragraph: paragraphOf(release),
    testRequests: measurementLines(verdict?.testRequests)[0],
    assurance: assuranceOf(verdict),
  }
  const begun = releases.find(({ number }) => intent.kind === 'deploy' && number === intent.completes)
  if (begun === undefined || !isHalfway(begun, releases)) return row
  const { what, createdAtMs, changes = [], includes = [] } = rowOf(begun, releases)
  return {
    ...row,
    what,
    createdAtMs,
    changes: [...new Set([...changes, ...(row.changes ?? [])])],
    includes: [...includes, begun.number],
  }
}

const evidenceSchema = z.object({
  components: z.record(z.string(), z.record(z.string(), z.string())),
  chains: z.array(z.unknown()).default([]),
  gaps: z.array(z.string()).default([]),
})

/** The history does not keep these fields of a plan. */
const unstored = { ends: 'verified', warnings: [], obstacles: [], failedBefore: new Map() } as const

/** The changes of one release and how they went, with the evidence that was stored if it failed. */
export async function readReleaseDetail(options: {
  readonly target: Pick<Target, 'records' | 'lock'>
  readonly number: number
  readonly words: Words
  readonly signal: AbortSignal
}): Promise<ReleaseDetail> {
  const { target, number, words, signal } = options
  const { records, lock } = target
  const [{ release, journal, evidence }, holder] = await Promise.all([
    readRelease({ records, number, signal }),
    lock.inspect({ signal }),
  ])
  const { data } = evidenceSchema.safeParse(evidence)
  const files = Object.entries(data?.components ?? {}).flatMap(([component, texts]) =>
    Object.entries(texts).map(([name, text]) => ({ name: `${component}: ${name}`, text })),
  )
  const { chains = [], gaps = [] } = data ?? {}
  const more = [
    ...(chains.length > 0 ? [{ name: 'answers of the chain', text: JSON.stringify(chains, null, 2) }] : []),
    ...(gaps.length > 0 ? [{ name: 'what could not be collected', text: gaps.join('\n') }] : []),
  ]
  return {
    rollout: rolloutOf({
      release,
      journal,
      state: rolloutState(release, holder !== undefined),
      words,
      verdict: verdictOf(release),
    }),
    plan: plannedComponents(describePlan({ ...release, ...unstored })),
    evidence: [...files, ...more],
    runbook: release.runbook && runbookCommand(release.runbook),
  }
}

/** A plan as the page shows it. */
export function plannedComponents({ components }: PlanDescription): ReleaseDetail['plan'] {
  return components.map(({ component, phase, changes, gates }) => ({
    component,
    phase,
    changes: changes.map(({ reason, difference }) => ({
      reason,
      fields: withoutDigests(difference).slice(0, shownFields).map(readable),
    })),
    gates,
  }))
}

const comparedFields = 100

/** Compares two releases: their descriptions, and the objects made from these. */
export function compareReleases(from: Release, to: Release): Comparison {
  const byName = ({ rendered }: Release) =>
    new Map(rendered.resources.map((resource) => [withoutContentHash(resource.id), resource]))
  const [before, after] = [byName(from), byName(to)]
  const resources = [...new Set([...before.keys(), ...after.keys()])].flatMap((id): Comparison['resources'] => {
    const [old, now] = [before.get(id), after.get(id)]
    const component = now?.component ?? old?.component ?? ''
    if (old === undefined || now === undefined)
      return [{ component, resource: id, change: now === undefined ? 'removed' : 'added', fields: [], more: 0 }]
    if (old.digest === now.digest) return []
    return [{ component, resource: id, change: 'changed', ...shownDifference(old.body, now.body) }]
  })
  return { description: shownDifference(from.description, to.description), resources }
}

/** Secrets are masked. */
function shownDifference(from: unknown, to: unknown): Comparison['description'] {
  const fields = fieldDifference({ from, to })
  return {
    fields: fields.slice(0, comparedFields).map(readable),
    more: Math.max(0, fields.length - comparedFields),
  }
}

/** A whole object that is new or gone is named by its path: its JSON would only be cut off. */
function readable(change: FieldDifference): FieldDifference {
  const { path, from, to } = change
  const whole = from === undefined ? to : to === undefined ? from : ''
  if (!whole?.startsWith('{')) return shortenedChange(change)
  return to === undefined ? { path, from: 'removed' } : { path, to: 'added' }
}
