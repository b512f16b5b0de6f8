/**
 * Time to restore a volume from a snapshot and from a copy outside, beside a plain copy of the same files and restic alone, on
 * the cluster of KUBECONFIG. Needs the images of test/cluster/backups.test.ts.
 */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { type Benchmark, programOf } from './measure/version.ts'

/** Both versions would use the same namespace. */
export const usesFixedPorts = true

const namespace = 'windlass-bench-restore'
/** The plan of a restore from a copy takes seconds, whatever the size. */
const mebibytes = 3072
const run = promisify(execFile)
const kubectl = async (...words: readonly string[]) => (await run('kubectl', words)).stdout.trim()

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const file = join(directory, 'stack.json')
  const windlass = (...words: readonly string[]) =>
    run(process.execPath, [programOf(version, 'windlass'), ...words], { signal })
  const secondsOf = async (work: () => Promise<unknown>) => {
    const beganMs = performance.now()
    await work()
    return (performance.now() - beganMs) / 1000
  }
  await writeFile(file, JSON.stringify(stackOf(await kubectl('config', 'current-context'))))
  const release = ['--file', file, '--env', 'test']
  const restore = (from: string) =>
    secondsOf(() => windlass('restore', 'files', '--beside', '--from', from, ...release))
  try {
    await windlass('deploy', ...release)
    await kubectl('apply', '-n', namespace, '-f', await manifest(directory, 'vault', claim('vault')))
    const fill = `for i in $(seq ${mebibytes / 8}); do head -c 8388608 /dev/urandom >/data/$i; done; sync`
    await kubectl('exec', '-n', namespace, 'bench-files-0', '--', 'sh', '-c', fill)
    await windlass('backup', ...release)
    return {
      'from a snapshot, s': await restore('snapshot'),
      'plain copy of the files, s': await secondsOf(() => alone(directory, 'cp -a /source/[0-9]* /data/')),
      'from a copy outside, s': await restore('copy'),
      'restic alone, s': await secondsOf(() => alone(directory, 'restic --no-cache restore latest --target /data')),
    }
  } finally {
    await kubectl('delete', 'namespace', namespace)
  }
}

function stackOf(context: string) {
  const files = {
    ...{
      kind: 'database',
      image: 'node:24-bookworm-slim',
      ports: { any: 9000 },
      storage: { size: '4Gi', reclaim: 'Delete' },
    },
    pod: { command: ['node', '-e', "require('node:net').createServer().listen(9000)"] },
    resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '1Gi' } },
    backup: {
      ...{ method: 'snapshot', image: 'backup-tools:1' },
      copies: {
        ...{ to: 'claim:vault/files', image: 'backup-tools:1' },
        password: { from: 'literal', value: 'for-tests', test: true },
      },
    },
  }
  const target = { kubernetes: { context, namespace } }
  return { name: 'bench', components: { files }, environments: { test: { target, tier: 'test' } } }
}

function claim(name: string) {
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '4Gi' } } }
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec }
}

async function manifest(directory: string, name: string, object: object): Promise<string> {
  const file = join(directory, `${name}.json`)
  await writeFile(file, JSON.stringify(object))
  return file
}

/** The same work without Windlass: a pod with a new volume, the volume of the component and the copies. */
async function alone(directory: string, command: string): Promise<void> {
  const name = `alone-${Date.now()}`
  const mounted = { data: name, source: 'data-bench-files-0', copies: 'vault' }
  const pod = {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { 'app.kubernetes.io/name': 'alone' } } },
    spec: {
      restartPolicy: 'Never',
      securityContext: {
        runAsUser: 1000,
        runAsNonRoot: true,
        fsGroup: 1000,
        seccompProfile: { type: 'RuntimeDefault' },
      },
      containers: [
        {
          ...{ name: 'alone', image: 'backup-tools:1', command: ['sh', '-c', command] },
          resources: { limits: { cpu: '2', memory: '2Gi' }, requests: { cpu: '10m', memory: '64Mi' } },
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
          env: Object.entries({
            RESTIC_REPOSITORY: '/copies/files/bench-files-backup',
            RESTIC_PASSWORD: 'for-tests',
          }).map(([key, value]) => ({
            ...{ name: key, value },
          })),
          volumeMounts: Object.keys(mounted).map((volume) => ({ name: volume, mountPath: `/${volume}` })),
        },
      ],
      volumes: Object.entries(mounted).map(([volume, claimName]) => ({
        ...{ name: volume, persistentVolumeClaim: { claimName } },
      })),
    },
  }
  const list = { apiVersion: 'v1', kind: 'List', items: [claim(name), pod] }
  await kubectl('apply', '-n', namespace, '-f', await manifest(directory, name, list))
  // Like Windlass, it does not wait for the phase of the pod.
  const ended = '--for=jsonpath={.status.containerStatuses[0].state.terminated.exitCode}=0'
  await kubectl('wait', '-n', namespace, '--timeout=600s', ended, `pod/${name}`)
}
