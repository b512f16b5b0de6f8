import { ownForkChanges } from '@windlass/stack/fork-changes'
import { firstContradicted } from '../../check/release/passed-forks.ts'
import { observeChains } from '../../findings/observe-chains.ts'
import { descriptionOf, type VerifiedRun } from '../verified-run.ts'

/** Names a chain of Windlass's own node whose updated nodes have blocks that the genesis of a rollback would contradict. */
export async function chainPastNewFork(run: VerifiedRun): Promise<string | undefined> {
  const { target, clock, plan, wayBack, lost: signal = run.signal } = run
  const context = { target, clock, signal }
  for (const workload of plan.rendered.workloads) {
    const { component, resource } = workload
    const changes = ownForkChanges(component, wayBack?.destination?.description, descriptionOf(run))
    if (!changes?.length) continue
    const observation = await target.observe({ isQuick: true, signal }).catch(() => ({ resources: [] }))
    const wanted = plan.rendered.resources.find(({ id }) => id === resource)?.digest
    const resources = observation.resources.map((one) => ({
      ...one,
      replicas: one.replicas.filter(({ digest }) => digest === wanted),
    }))
    const rendered = { ...plan.rendered, workloads: [workload] }
    const [chain] = await observeChains({ ...context, rendered, observation: { resources } })
    if (chain && (await firstContradicted(context, chain, changes)) !== undefined) return component
  }
  return undefined
}
