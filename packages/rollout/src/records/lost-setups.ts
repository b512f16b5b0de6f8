import { variableOfKey } from '@windlass/contract/process-environment'
import type { Unverified } from '@windlass/facts/gate-state'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { DescribedRelease } from '@windlass/target/holders-of'
import { isJobWorkload, type Resource } from '@windlass/target/resource'
import { readRestore } from '../plan/restore-record.ts'
import type { TargetContext } from '../plan/target-context.ts'

/* A completed job has set up data in the components that it needs, such as tables or a contract. That data can vanish. */

type Context = Pick<TargetContext, 'target' | 'signal'>

interface Loss {
  readonly job: Resource
  /** The component that has lost its data on all replicas. */
  readonly store: string
  readonly isUnmounted: boolean
}

/** Returns the losses for which a deploy runs a job again, one for each job. */
export async function repeatableSetups(context: Context, release: DescribedRelease): Promise<readonly Loss[]> {
  const losses = await findLosses(context, release)
  if (losses.length === 0) return []
  const stack = stackSchema.safeParse(release.description).data
  const mayRepeat = (job: Resource): boolean => {
    const own = losses.filter((loss) => loss.job === job)
    const needed = losses.map((loss) => loss.job).filter(({ id }) => job.needs.includes(id))
    // New outputs are passed on by the next release of the same deploy, so the jobs that follow wait for that.
    const isBlocked = needed.some((need) => !mayRepeat(need) || stack?.outputs?.[need.component] !== undefined)
    if (isBlocked || own.some(({ isUnmounted }) => isUnmounted)) return false
    if (outputNamesOf(stack?.components[job.component]).length === 0) return true
    const chains = stack?.components[job.component]?.needs.filter((name) => stack.components[name]?.kind === 'chain')
    const reset = own.map(({ store }) => store).filter((store) => isClosedChain(store, stack))
    return reset.length > 0 && (chains ?? []).every((chain) => reset.includes(chain))
  }
  return [...new Map(losses.filter(({ job }) => mayRepeat(job)).map((loss) => [loss.job, loss])).values()]
}

/** Lists the jobs whose work may be missing. */
export async function unverifiedSetups(
  context: Context,
  release: Pick<DescribedRelease, 'rendered'>,
): Promise<readonly Unverified[]> {
  return (await findLosses(context, release)).map(({ job: { component }, store, isUnmounted }) => ({
    what: isUnmounted
      ? `${store} lacks what ${component} has set up, unless you mount its disk and restart it`
      : `${store} has lost its data since ${component} ran, so what that set up may be gone`,
    command: `windlass restart ${component}`,
    kind: 'lost-setup',
  }))
}

/**
 * Whether the loss of a chain's data proves a reset. On one machine, Windlass's nodes have only each other as peers.
 * Any other chain may get its blocks back from peers, and a second run of a job
 * would then replace a contract that still exists.
 */
function isClosedChain(name: string, stack: Stack | undefined): boolean {
  const chain = stack?.components[name]
  return chain?.kind === 'chain' && chain.client === 'windlass' && !(variableOfKey('listenHost') in chain.env)
}

async function findLosses(
  { target, signal }: Context,
  { rendered }: Pick<DescribedRelease, 'rendered'>,
): Promise<readonly Loss[]> {
  const { resources } = rendered
  if (!resources.some(({ id }) => isJobWorkload(rendered, id))) return []
  const losses: Loss[] = []
  for (const lost of (await target.lostSetups?.(resources)) ?? []) {
    const job = resources.find(({ id }) => id === lost.job && isJobWorkload(rendered, id))
    const store = resources.find(({ id }) => id === lost.store)?.component
    if (job === undefined || store === undefined) continue
    const restore = await readRestore({ records: target.records, purpose: 'restore', component: store, signal })
    const isRestored = restore?.state === 'restored' && restore.startedAtMs > lost.atMs
    if (!isRestored) losses.push({ job, store, isUnmounted: lost.isUnmounted })
  }
  return losses
}
