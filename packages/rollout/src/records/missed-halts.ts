import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Observation } from '@windlass/target/observation'
import { ignoreDamage } from '@windlass/target/record-definition'
import type { Rendered } from '@windlass/target/resource'
import { defineRecord } from '@windlass/target/stored-record'
import { z } from 'zod'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf, haltHeightIn } from '../plan/chain-gate.ts'
import { serves } from '../plan/replica-state.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { readHistory } from './history.ts'
import { readPreparedUpgrade } from './prepared-upgrade.ts'
import type { Release } from './release.ts'

/** The nodes that were stopped while their component was upgraded. `oldDigest` is its revision from before the height. */
const recordSchema = z.object({
  version: z.literal(1),
  nodes: z.array(z.object({ resource: z.string(), replica: z.string(), height: z.int(), oldDigest: z.string() })),
})

const record = defineRecord({
  name: 'missed-halts',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: 'A node that was stopped during an upgrade may start with the new program on its old data.',
  remedy: 'Give such a node new data with `windlass resync` before you start it.',
})

type MissedHalts = z.infer<typeof recordSchema>['nodes']

async function readMissed({ target, signal }: TargetAccess): Promise<MissedHalts> {
  return (await record.read({ records: target.records, signal }))?.nodes ?? []
}

function writeMissed({ target, signal }: TargetAccess, nodes: MissedHalts): Promise<void> {
  return record.write({ records: target.records, signal }, { version: 1, nodes })
}

/** A stopped node starts with the newest revision, so an upgrade first records those that it leaves behind. */
export async function recordMissedHalts(context: TargetAccess, plan: RunnablePlan, before: Observation): Promise<void> {
  const missed = before.resources.flatMap(({ id: resource, component, stopped = [] }) => {
    const [oldDigest, height] = [plan.halted?.get(resource), haltHeightIn(plan.rendered, component)]
    if (oldDigest === undefined || height === undefined) return []
    return stopped.map(({ name: replica }) => ({ resource, replica, height, oldDigest }))
  })
  if (missed.length > 0) await writeMissed(context, [...(await readMissed(context)), ...missed])
}

/** Forgets nodes that have got other data, or that the user has started. */
export async function forgetMissedHalts(context: TargetAccess, replicas: readonly string[]): Promise<void> {
  const missed = await readMissed(context)
  const left = missed.filter(({ replica }) => !replicas.includes(replica))
  if (left.length < missed.length) await writeMissed(context, left)
}

/** Throws `ROLLOUT_HALT_HEIGHT` if a plan starts the new program on data that may end before its height. */
export async function refuseMissedHalts(context: TargetAccess, { operations, rendered }: RunnablePlan): Promise<void> {
  const started = operations.flatMap((one) => (one.kind === 'start-replicas' ? one.replicas : []))
  if (started.length === 0) return
  for (const { resource, replica, height, oldDigest } of await readMissed(context)) {
    const isOld = rendered.resources.some(({ id, digest }) => id === resource && digest === oldDigest)
    if (isOld || !started.some((one) => one.name === replica)) continue
    const message = `${replica} was stopped during the upgrade at height ${height}, and the new program cannot run the blocks before it.`
    const donor = await upgradedNode(context, rendered, { resource, height })
    const remedy = donor
      ? `Give it newer data with \`windlass resync ${replica} --from ${donor}\``
      : `Pass the URL or file of a newer snapshot to \`windlass resync ${replica} --from\``
    throw new CodedError('ROLLOUT_HALT_HEIGHT', message, {
      hint: `Nothing was changed. ${remedy}, and start it then. If it had reached the height, pass --accept-consensus-risk.`,
    })
  }
}

/** Names a serving node of this resource, or of another that was upgraded at the same height. A copy may stop it, so signers come last. */
async function upgradedNode(
  { target, signal }: TargetAccess,
  rendered: Rendered,
  { resource, height }: Pick<MissedHalts[number], 'resource' | 'height'>,
): Promise<string | undefined> {
  const { resources = [] } = (await target.observe({ isQuick: true, signal }).catch(mayFail())) ?? {}
  const nodes = rendered.workloads
    .filter((workload) => workload.resource === resource || haltHeightIn(rendered, workload.component) === height)
    .flatMap((workload) =>
      (resources.find(({ id }) => id === workload.resource)?.replicas ?? [])
        .filter(serves)
        .map(({ name }) => ({ name, isSentry: chainGateOf(workload)?.custom?.signs === false })),
    )
  return (nodes.find(({ isSentry }) => isSentry) ?? nodes[0])?.name
}

/** Returns the height of an upgrade during which a node was stopped, if it still has that data. */
export async function missedHeightOf(context: TargetAccess, node: string): Promise<number | undefined> {
  return (await readMissed(context)).find(({ replica }) => replica === node)?.height
}

/** Returns the height of an upgrade that a component has had since a time. Its present program cannot run data from before. */
export async function upgradedSince(
  { target, signal }: TargetAccess,
  component: string,
  sinceMs: number,
): Promise<number | undefined> {
  const { releases } = await readHistory({ records: target.records, signal })
  const heightsIn = (chosen: readonly Release[]) =>
    chosen.flatMap(({ rendered }) => haltHeightIn(rendered, component) ?? [])
  const earlier = heightsIn(releases.filter(({ createdAtMs }) => createdAtMs <= sinceMs))
  return heightsIn(releases).find((height) => !earlier.includes(height))
}

/** Throws `ROLLOUT_HALT_HEIGHT` if there is a `height` of an upgrade that the named data has not reached. */
export function refuseOlderData(data: string, height: number | undefined): void {
  if (height === undefined) return
  const message = `${data} is from before the upgrade at height ${height}, and the new program cannot run it.`
  throw new CodedError('ROLLOUT_HALT_HEIGHT', message, {
    hint: 'Nothing was changed. Take the data of a node or an archive that has passed that height.',
  })
}

/** Warns of the upgrades that the stack of these releases could miss while it is down. */
export async function upgradesWhileDown(
  context: TargetAccess,
  releases: readonly Pick<Release, 'rendered'>[],
): Promise<readonly string[]> {
  if (!releases.some(({ rendered }) => rendered.workloads.some((one) => chainGateOf(one)?.custom))) return []
  const prepared = await readPreparedUpgrade({ records: context.target.records, signal: context.signal }).catch(
    ignoreDamage,
  )
  const warnings = (await readMissed(context)).map(
    ({ replica, height }) =>
      `${replica} has missed the upgrade at height ${height}. The next deploy starts the new program on its old data, so it needs \`windlass resync\` then.`,
  )
  if (prepared)
    warnings.push(
      `The upgrade at height ${prepared.height} stays prepared, but is performed only when the stack runs again.`,
    )
  return [...new Set(warnings)]
}
