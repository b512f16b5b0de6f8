import { directoryChanges } from '../files/directory-changes.ts'
import type { Home } from '../files/home.ts'
import { readSetStatuses } from '../state/set-status.ts'

const recoveryMs = 120_000
const pollMs = 1_000

/** Names the replicas that are ready. */
export function readyReplicas(home: Home): readonly string[] {
  return readSetStatuses(home)
    .flatMap(({ replicas }) => replicas)
    .flatMap(({ name, readiness }) => (readiness.state === 'ready' ? name : []))
}

/** Waits until the replicas that were ready before a stop have recovered from it, and warns of those that have not. */
export async function awaitCallers(
  home: Home,
  callers: readonly string[],
  { report, signal }: { readonly report: (line: string) => void; readonly signal: AbortSignal },
): Promise<void> {
  const unready = () =>
    readSetStatuses(home)
      .flatMap(({ replicas }) => replicas)
      .filter(({ name, readiness }) => callers.includes(name) && readiness.state !== 'ready')
  const deadlineMs = Date.now() + recoveryMs
  for await (const _ of directoryChanges([home.status], pollMs, signal))
    if (Date.now() > deadlineMs || unready().every(({ readiness }) => readiness.state === 'failed')) break
  signal.throwIfAborted()
  for (const { name } of unready())
    report(`warning: ${name} has not recovered from the stop; run \`windlass diagnose\``)
}
