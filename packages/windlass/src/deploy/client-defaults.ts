import { latestRelease, readUsableReleases } from '@windlass/rollout/history'
import { imageTooOldFor } from '@windlass/stack/client-versions'
import { valueAt } from '@windlass/stack/path'
import { withRunningDefaults } from '@windlass/stack/running-defaults'
import type { Stack } from '@windlass/stack/stack'
import type { Rendered } from '@windlass/target/resource'
import { isInGroup, isProcessSet } from '@windlass/target/resource-id'
import type { StoredRecords } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import type { CommandContext } from '../command.ts'
import { withSlashingHistories } from '../operate/slashing-histories.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'

/**
 * The stack with the defaults that its clients of Ethereum run with. Adds the slashing histories of arriving keys,
 * and warns of a kept image that has become too old.
 */
export async function keepClientDefaults(
  stack: Stack,
  target: Pick<Target, 'records' | 'observe'>,
  context: CommandContext,
): Promise<Stack> {
  if (stack.unwritten === undefined) return stack
  const { releases } = await readUsableReleases({ records: target.records, signal: context.interruption.drain })
  const deployed = latestRelease(releases)?.description
  const kept = withRunningDefaults(stack, deployed, Date.now())
  const warn = (message: string) => sayWarningLines([message], context)
  for (const [name, chain] of Object.entries(stack.target === 'local' ? {} : kept.components)) {
    if (chain.kind !== 'chain') continue
    for (const { client, image } of chain.beacon ? [chain, chain.beacon] : []) {
      const old = imageTooOldFor(chain.network, client, image)
      if (old) warn(`${name} runs ${image} until its file names another image: ${old}.`)
    }
  }
  if (!Object.values(kept.components).some(({ kind }) => kind === 'validator')) return kept
  const { resources } = await target.observe({ isQuick: true, signal: context.interruption.drain })
  const running = Object.entries(deployed?.components ?? {}).filter(([name]) =>
    resources.some(({ component, replicas }) => component === name && replicas.length > 0),
  )
  return withSlashingHistories(kept, Object.fromEntries(running), warn)
}

/**
 * Returns the `described` stack with today's retries for the jobs that have kept earlier ones, but change now. Returns `undefined` if there
 * is no such job. Only the prepared resources show a change of code.
 */
export async function withDefaultsOfChangedJobs(
  described: Stack,
  { stack, prepared }: { readonly stack: Stack; readonly prepared: Rendered },
  stored: StoredRecords,
): Promise<Stack | undefined> {
  const retriesIn = ({ components }: Stack, name: string) => valueAt(components, [name, 'retries'])
  const keeping = Object.keys(stack.components).filter((name) => retriesIn(stack, name) !== retriesIn(described, name))
  if (keeping.length === 0) return undefined
  const earlier = latestRelease((await readUsableReleases(stored)).releases)?.rendered.resources ?? []
  const changed = prepared.resources
    .filter(({ id, component }) => keeping.includes(component) && (isProcessSet(id) || isInGroup(id, 'batch')))
    .filter(({ digest }) => !earlier.some((one) => one.digest === digest))
    .map(({ component }) => component)
  if (changed.length === 0) return undefined
  return { ...described, unwritten: described.unwritten?.filter(([name = '']) => !changed.includes(name)) }
}
