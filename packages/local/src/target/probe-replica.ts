import type { ProbeAnswer } from '@windlass/target/observation'
import type { ProbedReplica } from '@windlass/target/target'
import { maskSecrets } from '../code/mask-secrets.ts'
import { homeAt } from '../files/home.ts'
import { probe } from '../launch/probe.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { readSetStatus } from '../state/set-status.ts'
import { commandFailure } from '../supervisor/command-probe.ts'
import { commandCheckOf } from '../supervisor/container-checks.ts'

/** Runs the health check or the readiness probe of a replica once, as its supervisor would. */
export async function probeReplica(root: string, { id, name, signal }: ProbedReplica): Promise<ProbeAnswer> {
  const home = homeAt(root)
  const replica = readDesiredSet(home, id)?.replicas.find((one) => one.name === name)
  const status = readSetStatus(home, id)?.replicas.find((one) => one.name === name)
  if (replica === undefined || status === undefined) return { state: 'unknown', detail: 'it no longer exists' }
  const hasCompleted = status.process === null && status.readiness.state === 'ready'
  if (hasCompleted) return { state: 'pass' }
  const check = commandCheckOf(home, replica)
  if (check !== undefined) {
    const detail = await commandFailure({ ...check, signal })
    signal.throwIfAborted()
    return detail === undefined ? { state: 'pass' } : { state: 'fail', detail }
  }
  const { probes, probing } = replica.care
  const ready = probes.ready ?? probes.live
  if (ready === undefined) return { state: 'pass' }
  const mask = (text: string) => maskSecrets(home, text)
  const result = await probe({ mask, probe: ready, ports: replica.launch.ports, timeoutMs: probing.timeoutMs, signal })
  return result.state === 'pass' ? result : { state: 'fail', detail: result.detail }
}
