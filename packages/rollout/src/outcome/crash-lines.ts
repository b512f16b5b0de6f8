import type { Observation } from '@windlass/target/observation'
import type { TargetContext } from '../plan/clock.ts'
import type { Failure } from '../run/rollout-event.ts'

/** The condition of a failure for which a new replica has crashed. */
export const crashCondition = 'CrashLoop'
const tailLines = 20

/** Adds the end of its log to the failure of a replica that has crashed. Once it runs again, its state no longer has these lines. */
export async function withCrashLines(
  failure: Failure,
  { resources }: Observation,
  { target, signal }: TargetContext,
): Promise<Failure> {
  const resource = resources.find(({ id }) => id === failure.resource)
  const replica = resource?.replicas.find(({ ordinal }) => failure.ordinals.includes(ordinal))
  if (failure.condition !== crashCondition || failure.detail.includes('\n') || !resource || !replica) return failure
  const read = async (previous: boolean) => {
    const log = target.logs({ component: resource.component, tailLines, follow: false, previous, signal })
    // The crash counts even if its log cannot be read.
    const lines = await Array.fromAsync(log).catch(() => [])
    return lines.filter((line) => line.replica === replica.name).map(({ text }) => text)
  }
  const current = ['BackOff', 'Exited'].includes(replica.readiness.reason) ? await read(false) : []
  const lines = current.length > 0 ? current : await read(true)
  return { ...failure, detail: [failure.detail, ...lines].join('\n') }
}
