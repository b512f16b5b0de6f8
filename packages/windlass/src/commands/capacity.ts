import { writeFile } from 'node:fs/promises'
import { systemClock } from '@windlass/facts/clock'
import { type Capacity, capacityOf, takeSamples } from '@windlass/rollout/capacity'
import { fullRequests, pastSurveys } from '@windlass/rollout/capacity-history'
import { bytesText } from '@windlass/rollout/container-advice'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import type { StackChange } from '@windlass/stack/change'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags, stackOfRunning } from '../load/running-release.ts'
import { amountTexts, capacityLines } from '../reporters/capacity-lines.ts'
import { changedFile } from './set.ts'

interface CapacityFlags extends RunningFlags {
  /** The duration in milliseconds. */
  readonly for: number
  /** Milliseconds of history to read from Prometheus. */
  readonly since?: number
  /** Stack file that gets the recommended values. */
  readonly write?: string
}

/** Recommends requests, limits, replicas and volume sizes from measured usage, and reports whether they fit. */
export async function capacity(options: CapacityFlags, context: CommandContext): Promise<CommandResult> {
  const { since, write } = options
  await using target = await openRunningTarget(options, context, 'capacity')
  const signal = context.interruption.drain
  const taken = await takeSamples({ target, clock: systemClock, signal, forMs: options.for })
  const release = expectedRelease(await readRecentReleases({ records: target.records, signal }))
  const rendered = release?.rendered ?? { workloads: [] }
  const stack = await stackOfRunning(options, target, context)
  const [now] = taken
  const samples =
    since === undefined || now === undefined
      ? taken
      : await pastSurveys({ target, rendered, namespace: namespaceOf(stack), now, sinceMs: since, signal })
  if (since !== undefined && samples.length < 2)
    throw usageError('No Prometheus has metrics of this release.', 'Measure now instead, with --for 10m.')
  // The nodes are only in the present survey.
  const report = capacityOf(
    samples.map((sample) => ({ ...sample, machines: now?.machines ?? [] })),
    rendered,
    stack?.components,
  )
  const isMeasured = report.containers.some(({ cpu, memory }) => cpu !== undefined || memory !== undefined)
  const fits = report.fit.advised.state !== 'does-not-fit'
  const full = since === undefined ? [] : fullRequests(samples)
  const changes = write === undefined || stack === undefined ? [] : changesOf(report, stack)
  if (write !== undefined && stack !== undefined)
    await writeFile(write, await changedFile({ path: write, changes, environment: stack.environment }))
  return {
    exitCode: isMeasured && fits ? exitCode.done : exitCode.failed,
    data: { target: target.description, ...report, full: since === undefined ? undefined : full },
    lines: [
      ...capacityLines(report),
      ...full.map((text) => `forecast: ${text}`),
      ...(write === undefined ? [] : [`wrote ${changes.length} changes to ${write}`]),
    ],
  }
}

function namespaceOf(stack: Stack | undefined): string {
  if (stack !== undefined && stack.target !== 'local') return stack.target.kubernetes.namespace
  throw usageError('The history of use is read from the Prometheus of a cluster.', 'Name the stack file with --file.')
}

/**
 * The advice as changes to the description. It leaves out the replicas, which are the alternative to other requests, and
 * sidecars, which have no such fields.
 */
function changesOf({ containers, volumes }: Capacity, { components }: Stack): readonly StackChange[] {
  const amounts = containers
    .filter(({ component, container }) => originalNameOf({ components }, component) === container)
    .flatMap(({ component, advice }) => advice.map((one) => ({ component, ...one })))
    .filter(({ verdict }) => verdict !== 'keep')
    .map(({ component, amount, of, should }) => ({
      component,
      path: ['resources', `${of}s`, amount],
      value: amountTexts[amount](should),
    }))
  // All replicas have volumes of one size: the largest need comes last.
  const sizes = volumes
    .filter(({ requestedBytes, shouldBytes }) => shouldBytes > requestedBytes)
    .toSorted((one, other) => one.shouldBytes - other.shouldBytes)
    .map(({ component, shouldBytes }) => ({ component, path: ['storage', 'size'], value: bytesText(shouldBytes) }))
  return [...amounts, ...sizes].flatMap((change) =>
    components[change.component] ? [{ kind: 'field', ...change }] : [],
  )
}
