import type { Unverified } from '@windlass/facts/gate-state'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import { outputsAsStored } from '@windlass/interfaces/quoted-outputs'
import { outputNamesOf, usedOutputs } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import type { LostSetup } from '@windlass/target/release-queries'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import { isRestoredFromBefore, readBreaks } from '../store/data-breaks.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { readHistory } from './history.ts'

/* A completed job has set up data in the components that it needs, such as tables or a contract. That data can vanish. */

interface Loss extends Pick<LostSetup, 'isUnmounted' | 'runsAgain'> {
  readonly job: Resource
  /** The component that has lost its data on all replicas. */
  readonly store: string
}

/** Finds the jobs that a deploy can safely rerun because the data they set up was lost. Returns one loss per job. */
export async function repeatableSetups(context: TargetAccess, release: DescribedRelease): Promise<readonly Loss[]> {
  const losses = await findLosses(context, release)
  if (losses.length === 0) return []
  const stack = release.description
  const mayRepeat = (job: Resource): boolean => {
    const own = losses.filter((loss) => loss.job === job)
    const needed = losses.map((loss) => loss.job).filter(({ id }) => job.needs.includes(id))
    // A job's new outputs reach other jobs only in the next release of this deploy, so its dependents must wait until
    // then.
    const isBlocked = needed.some((need) => !mayRepeat(need) || stack?.outputs?.[need.component] !== undefined)
    if (isBlocked || own.some(({ isUnmounted }) => isUnmounted)) return false
    if (own.some(({ runsAgain }) => runsAgain)) return true
    if (outputNamesOf(stack?.components[job.component]).length === 0) return true
    const chains = stack?.components[job.component]?.needs.filter((name) => stack.components[name]?.kind === 'chain')
    const reset = own.map(({ store }) => store).filter((store) => isClosedChain(store, stack))
    return reset.length > 0 && (chains ?? []).every((chain) => reset.includes(chain))
  }
  return [...new Map(losses.filter(({ job }) => mayRepeat(job)).map((loss) => [loss.job, loss])).values()]
}

/** Returns open checks for jobs whose work may have been lost, or whose outputs in the release predate a data loss. */
export async function unverifiedSetups(
  context: TargetAccess,
  release: Pick<DescribedRelease, 'rendered'>,
): Promise<readonly Unverified[]> {
  const losses = await findLosses(context, release)
  const missing = losses.map(
    ({ job: { component }, store, isUnmounted }): Unverified => ({
      what: isUnmounted
        ? `${store} lacks what ${component} has set up, unless you mount its disk and restart it`
        : `${store} has lost its data since ${component} ran, so what that set up may be gone`,
      command: `windlass restart ${component}`,
      kind: 'lost-setup',
      subject: component,
    }),
  )
  return [...missing, ...(await outdatedOutputs(context, release.rendered, losses))]
}

/** Lists the jobs that have run again after a loss, while the release still uses their outputs from before it. */
export async function outdatedOutputs(
  context: TargetAccess,
  rendered: Rendered,
  open: readonly Loss[],
): Promise<readonly Unverified[]> {
  const { target, signal } = context
  const repeated = (target.jobRuns?.repeatedSetups() ?? []).filter(
    ({ job }) => !open.some((loss) => loss.job.id === job),
  )
  const stack = repeated.length > 0 ? await stackOf(context, rendered) : undefined
  if (stack === undefined) return []
  const found: Unverified[] = []
  for (const setup of repeated) {
    const [job, store] = [setup.job, setup.store].map(
      (id) => rendered.resources.find((one) => one.id === id)?.component,
    )
    if (job === undefined || store === undefined || usesOneOf(stack, job, setup.outputs)) continue
    if (await isRestored({ ...context, rendered }, store, setup)) continue
    // A deploy passes on the last outputs of the job, unless a rollback has put an earlier version of the job back.
    const last = await target.readOutputs({ component: job, resource: setup.job, signal })
    found.push({
      what: `the outputs of ${job} in this release are from before ${store} lost its data, so what they name may be gone`,
      command: last ? 'windlass deploy' : `windlass restart ${job}`,
      kind: 'lost-setup',
      subject: job,
    })
  }
  return found
}

/** Returns the stack from which these resources were last rendered. */
async function stackOf({ target, signal }: TargetAccess, rendered: Rendered): Promise<Stack | undefined> {
  const digestsOf = ({ resources }: Rendered) => resources.map(({ digest }) => digest).join()
  const { releases } = await readHistory({ records: target.records, signal })
  const release = releases.findLast((one) => digestsOf(one.rendered) === digestsOf(rendered))
  return release?.description
}

/** Whether any of these runs wrote the outputs that the stack uses. Ignores secret outputs, which a stack does not store. */
function usesOneOf({ components, outputs }: Stack, job: string, runs: readonly string[]): boolean {
  const settings = components[job]
  const secret = (settings?.kind === 'job' && settings.secretOutputs) || []
  const names = Object.values(components)
    .flatMap(usedOutputs)
    .flatMap((used) => (used.job === job && !secret.includes(used.name) ? used.name : []))
  const isUsed = (name: string, value: string | undefined) => value === outputs?.[job]?.[name]
  const written = runs.map((text) => outputsAsStored(text, names, isUsed))
  return names.length === 0 || written.some((values) => names.every((name) => isUsed(name, values.get(name))))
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
  context: TargetAccess,
  { rendered }: Pick<DescribedRelease, 'rendered'>,
): Promise<readonly Loss[]> {
  const { resources } = rendered
  if (!resources.some(({ id }) => isJobWorkload(rendered, id))) return []
  const losses: Loss[] = []
  for (const lost of (await context.target.jobRuns?.lostSetups(resources)) ?? []) {
    const job = resources.find(({ id }) => id === lost.job && isJobWorkload(rendered, id))
    const store = resources.find(({ id }) => id === lost.store)?.component
    if (job === undefined || store === undefined) continue
    if (!(await isRestored({ ...context, rendered }, store, lost))) losses.push({ ...lost, job, store })
  }
  return losses
}

async function isRestored(
  context: TargetAccess & Pick<DescribedRelease, 'rendered'>,
  store: string,
  { atMs }: Pick<LostSetup, 'atMs'>,
): Promise<boolean> {
  return isRestoredFromBefore(atMs, await readBreaks({ ...context, component: store, report: () => undefined }))
}
