import { mayFail } from '@windlass/errors/may-fail'
import { voteGuardName } from '@windlass/target/object-traits'
import type { Target, UnseenVote } from '@windlass/target/target'
import { readObject } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { runCommand } from './call/run-command.ts'
import { podsPath } from './component-pods.ts'
import type { LivePod } from './stateful-set.ts'

/** Returns a function that finds the pods whose `lastVote` names no vote. A user who may not run commands in pods finds none. */
export function unseenVotes(scope: NamespaceScope): Target['unseenVotes'] {
  /** The ids of the pods that have a vote or cannot be asked. A process that polls does not ask them again. */
  const settled = new Set<string>()

  async function inPod(name: string, signal: AbortSignal): Promise<readonly UnseenVote[]> {
    const pod = await readObject<LivePod>({ connection: scope.connection, path: `${podsPath(scope)}/${name}`, signal })
    const guard = pod?.spec?.containers.find(({ command }) => command?.includes(voteGuardName))
    if (pod === undefined || guard?.command === undefined || settled.has(pod.metadata.uid)) return []
    const path = guard.command[guard.command.indexOf(voteGuardName) + 1] ?? ''
    const command = ['sh', '-c', 'case $(cat "$1") in *height*) ;; *) echo unseen ;; esac', 'sh', path]
    const printed = await runCommand(scope, { pod: name, container: guard.name, command }, signal).catch(
      mayFail({ fallback: '' }),
    )
    if (printed !== '') return [{ replica: name, path }]
    settled.add(pod.metadata.uid)
    return []
  }

  return async (voters, signal) => (await Promise.all(voters.map((name) => inPod(name, signal)))).flat()
}
