import { connectContainer } from '../launch/launcher.ts'
import { joinStackNetwork } from '../processes/container-network.ts'
import { type DesiredReplica, isOwnProgram } from '../state/desired-set.ts'
import { networkNames } from './prepare-program.ts'
import type { Run } from './run.ts'
import type { RunnerContext, SetFacts } from './runner-context.ts'

/** Resumes the supervision of a process that an earlier supervisor started. */
export function resumeRun(
  { home, addresses, writes }: RunnerContext,
  run: Run,
  { set, wanted }: { readonly set: SetFacts; readonly wanted: DesiredReplica },
): void {
  const { name, launch } = wanted
  const { container } = launch
  void addresses.record(wanted, () => !run.hasEnded)
  run.launch = launch
  if (container) void connectContainer(container)
  if (container && !container.compose) void joinStackNetwork(home, container, networkNames(set, name))
  if (isOwnProgram(launch)) writes.follow(name, { pid: run.handle.identity.pid, launch })
}
