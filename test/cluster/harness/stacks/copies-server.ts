import { expect } from 'vitest'
import { kubectl } from '../kubectl.ts'

export const backupTools = 'backup-tools:1'

/** A REST server of restic in a namespace of its own, which stands for a place outside the cluster. */
export function copiesServer(namespace: string) {
  /** Runs a script beside the files of the server; `restic` there works on this repository. */
  const shell = (repository: string, password: string, script: string) =>
    kubectl(
      namespace,
      ...['exec', 'copies', '--', 'env', `RESTIC_REPOSITORY=/tmp/copies/${repository}`, `RESTIC_PASSWORD=${password}`],
      ...['sh', '-c', script],
    )

  return {
    shell,
    destination: (path: string) => `rest:http://copies.${namespace}.svc.cluster.local:8000/${path}`,

    async start() {
      await kubectl(namespace, 'create', 'namespace', namespace)
      const serve = ['rclone', 'serve', 'restic', '--cache-objects=false', '--addr', ':8000', '/tmp/copies']
      await kubectl(namespace, 'run', 'copies', '--image', backupTools, '--port', '8000', '--expose', '--', ...serve)
    },

    /** Kills a restic that holds a lock on the repository. */
    async leaveLock(repository: string, password: string) {
      const locks = 'ls "$RESTIC_REPOSITORY/locks"'
      const kill = `restic --no-cache backup --stdin </dev/zero >/dev/null 2>&1 & until ${locks} | grep -qE '^[0-9a-f]{64}$'; do sleep 0.1; done; kill -9 $!`
      expect(await shell(repository, password, `${kill}; ${locks}`)).not.toBe('')
    },

    remove: () => kubectl(namespace, 'delete', 'namespace', namespace, '--wait=false', '--ignore-not-found'),
  }
}
