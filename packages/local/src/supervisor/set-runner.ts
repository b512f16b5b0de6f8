import { describeError } from '@windlass/errors/describe-error'
import type { DesiredReplica, DesiredSet } from '../state/desired-set.ts'
import { type ReplicaStatus, readSetStatus, type SetStatus, writeSetStatus } from '../state/set-status.ts'
import { ReplicaRunner } from './replica-runner.ts'
import type { RunnerContext } from './runner-context.ts'

export type SetRunner = ReturnType<typeof createSetRunner>

/**
 * Keeps one process set in its wanted state and writes its status. Continues from `initial`, which is empty for a new set.
 * `onReplicaGone` runs after a replica has gone, `onChange` after every change of the status.
 */
export function createSetRunner(
  context: RunnerContext,
  initial: SetStatus,
  { onReplicaGone, onChange }: { readonly onReplicaGone: () => void; readonly onChange: () => void },
) {
  const runners = new Map<number, ReplicaRunner>()
  let { generation, component } = initial
  let written = ''

  const write = (): void => {
    const replicas = [...runners.values()].map((runner) => runner.status).toSorted((a, b) => a.ordinal - b.ordinal)
    const status = { ...initial, component, generation, replicas }
    const text = JSON.stringify(status)
    if (text === written && readSetStatus(context.home, initial.id) !== undefined) return
    for (const { name, revision, readiness } of replicas)
      if (readiness.state === 'ready') context.plannedStops.noteReady(name, revision)
    onChange()
    try {
      writeSetStatus(context.home, status)
      written = text
    } catch (error) {
      context.log('cannot write status', { set: initial.id, error: describeError(error) })
    }
  }
  const adopt = (status: ReplicaStatus): void => {
    const onGone = () => {
      runners.delete(status.ordinal)
      context.addresses.forget(status.name)
      context.plannedStops.forget(status.name)
      write()
      onReplicaGone()
    }
    runners.set(status.ordinal, new ReplicaRunner({ context, setId: initial.id, status, onChange: write, onGone }))
  }
  for (const status of initial.replicas) adopt(status)
  return {
    id: initial.id,
    get replicas(): readonly ReplicaRunner[] {
      return [...runners.values()]
    },
    /** Whether a command has changed a set since a supervisor last read it. */
    isOutdatedBy: (desired: DesiredSet): boolean => generation > 0 && desired.generation > generation,
    /** Sets the wanted state; a set that is no longer wanted is drained. No process starts while a component is `awaited`. */
    want(desired: DesiredSet | undefined, awaited: string | undefined): void {
      const { replicas = [], inherited = {}, order } = desired ?? {}
      component = desired?.component ?? component
      const set = { id: initial.id, component, needs: order?.needs ?? [], inherited, awaited }
      const retry = desired !== undefined && desired.generation > generation
      generation = desired?.generation ?? generation
      for (const replica of replicas) if (!runners.has(replica.ordinal)) adopt(statusOfNew(replica))
      for (const [ordinal, runner] of runners) {
        const wanted = replicas.find((replica) => replica.ordinal === ordinal)
        runner.want(wanted, { set, retry })
      }
      write()
    },
  }
}

function statusOfNew(replica: DesiredReplica): ReplicaStatus {
  const { ordinal, name, digest, revision, care } = replica
  return {
    ordinal,
    name,
    digest,
    revision,
    process: null,
    run: 0,
    startedAtMs: null,
    restarts: 0,
    readiness: { state: 'progressing', reason: 'Starting', detail: 'is starting', sinceMs: Date.now() },
    stopGraceMs: care.stopGraceMs,
    exits: [],
  }
}
