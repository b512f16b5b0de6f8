import { mayFail } from '@windlass/errors/may-fail'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { contradictedBlocksIn } from '@windlass/interfaces/block-removal'
import { ownForkChanges } from '@windlass/stack/fork-changes'
import type { Workload } from '@windlass/target/resource'
import { observeChains } from '../../findings/observe-chains.ts'
import { firstContradicted } from '../../safety/release/passed-forks.ts'
import { descriptionOf, type VerifiedRun } from '../verified-run.ts'

/** Names a chain of Windlass's own node whose updated nodes may have blocks that the genesis of a rollback would contradict. */
export async function chainPastNewFork(run: VerifiedRun): Promise<string | undefined> {
  for (const workload of run.plan.rendered.workloads) if (await isPastNewFork(run, workload)) return workload.component
  return undefined
}

async function isPastNewFork(run: VerifiedRun, workload: Workload): Promise<boolean> {
  const { target, clock, plan, wayBack, unfinished = [], lost: signal = run.signal } = run
  const { component, resource } = workload
  const changesSince = (description: unknown) => ownForkChanges(component, description, descriptionOf(run))
  const changes = changesSince(wayBack?.destination?.description)
  if (!changes?.length) return false
  const context = { target, clock, signal }
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail({ fallback: { resources: [] } }))
  const wanted = plan.rendered.resources.find(({ id }) => id === resource)?.digest
  const resources = observation.resources
    .filter(({ id }) => id === resource)
    .map((one) => ({ ...one, replicas: one.replicas.filter(({ digest }) => digest === wanted) }))
  const [chain] = await observeChains({ ...context, rendered: plan.rendered, observation: { resources } })
  if (chain && answeringNodes(chain.facts).length > 0)
    return (await firstContradicted(context, chain, changes)) !== undefined
  // Silent nodes may have run this genesis in an earlier release that failed and stayed, unless they refuse it.
  const refuses = resources.some(({ replicas }) =>
    replicas.some(({ readiness }) => contradictedBlocksIn(readiness.detail)),
  )
  return !refuses && unfinished.some(({ description }) => changesSince(description)?.length === 0)
}
