import { maskSecrets } from '../code/mask-secrets.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { limitHold, openGate, withHold } from './client-gate.ts'
import { containerChecks } from './container-checks.ts'
import type { Run } from './run.ts'
import type { RunnerContext } from './runner-context.ts'
import { type HealthFinding, watchHealth } from './watch-health.ts'

interface WatchOptions {
  readonly wanted: DesiredReplica
  readonly setId: string
  readonly lastExitMs: number
  readonly report: (finding: HealthFinding) => void
}

/** Watches the health of a run in place of an earlier watch. Resolves with the reason if the process must be restarted. */
export function watchRun(
  { home, writes }: RunnerContext,
  run: Run,
  { wanted, setId, lastExitMs, report }: WatchOptions,
): Promise<string | undefined> {
  run.watch.abort()
  run.watch = new AbortController()
  run.wanted = wanted
  const { signal } = run.watch
  const { care, launch } = wanted
  const onFinding = (finding: HealthFinding) => {
    if (finding.state === 'ready' && !run.wasReady) openGate(home, launch)
    run.wasReady ||= finding.state === 'ready'
    if (finding.state === 'ready') writes.started(wanted.name)
    report(withHold(finding, run))
  }
  void limitHold(home, run, { setId, lastExitMs })
  const checks = containerChecks(home, wanted, { signal, onFinding })
  const mask = (text: string) => maskSecrets(home, text)
  const directories = [home.root, launch.dataDirectory]
  return watchHealth({ care, ports: launch.ports, directories, mask, ...checks, signal, onFinding })
}
