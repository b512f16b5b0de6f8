import { mayFail } from '@windlass/errors/may-fail'
import { type DatabaseIdentity, identityCommand, parseIdentity } from '@windlass/target/database-identity'
import type { ProbedReplica } from '@windlass/target/target'
import type { NamespaceScope } from '../api/ownership.ts'
import { runCommand } from '../pods/call/run-command.ts'
import { readPod } from './probe-pod.ts'

/** Identifies the data of the PostgreSQL in a pod. That needs the right `pods/exec`, and a shell in its container. */
export async function readDatabaseIdentity(
  scope: NamespaceScope,
  { name: pod, signal }: ProbedReplica,
): Promise<DatabaseIdentity | undefined> {
  const { containers = [], volumes = [] } = (await readPod(scope, pod, signal))?.spec ?? {}
  for (const { name: container, volumeMounts = [] } of containers) {
    const output = await runCommand(scope, { pod, container, command: identityCommand }, signal).catch(
      mayFail({ fallback: '' }),
    )
    const identity = parseIdentity(output)
    if (identity === undefined) continue
    const [mount] = volumeMounts
      .filter(({ mountPath }) => `${identity.directory}/`.startsWith(mountPath.replace(/\/?$/, '/')))
      .toSorted((one, other) => other.mountPath.length - one.mountPath.length)
    const volume = volumes.find(({ name }) => name === mount?.name)
    return { ...identity, hasStorage: volume !== undefined && !volume.emptyDir && !volume.ephemeral }
  }
  return undefined
}
