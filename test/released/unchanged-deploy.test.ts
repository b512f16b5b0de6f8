import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { expect, inject, test } from 'vitest'
import { parse } from 'yaml'
import { createClusterTarget } from '../../packages/cluster/src/cluster-target.ts'
import { MemoryApi } from '../../packages/cluster/testing/memory-api.ts'
import { readIntactReleases } from '../../packages/rollout/src/records/history.ts'
import { loadStack } from '../../packages/stack/src/load/load-stack.ts'
import type { Rendered } from '../../packages/target/src/resource.ts'
import type { CommandContext } from '../../packages/windlass/src/command.ts'
import { prepareRelease } from '../../packages/windlass/src/deploy/prepare-release.ts'
import type { OpenedTarget } from '../../packages/windlass/src/target/opened-target.ts'
import { recordedTerminal } from '../../packages/windlass/testing/recorded-terminal.ts'
import { ownEnvironment } from '../support/harness/running-command.ts'
import { unpack } from './released-project.ts'
import { storedFile } from './stored-releases.ts'

/*
 * A deploy without edits, of a stack that 0.7.0 runs, reruns no job and restarts no node, signer or database. A workload is
 * replaced, and a job runs, if its name or its digest differs from that of the running release.
 */

const release = '384508e7'

/** Returns the name and the digest of each workload of these components. */
function versionsOf({ resources, workloads }: Rendered, components: readonly string[]) {
  return components.map((component) => {
    const id = workloads.find((workload) => workload.component === component)?.resource
    const resource = resources.find((one) => one.id === id)
    if (resource === undefined) throw new Error(`${component} has no workload.`)
    return { component, id, digest: resource.digest }
  })
}

const stateful = ['node', 'validator', 'staker', 'db', 'cache']

/** Digests depend on the paths of the project (`$0`) and of Node.js (`$1`), so the command gets both at their original places. */
const atOriginalPlaces = `
  mount -t tmpfs none /srv
  mkdir -p /srv/released /srv/windlass/node_modules/.bin
  mount --bind "$0" /srv/released
  ln -s "$1" /srv/windlass/node_modules/.bin/node
  cd /srv/released
  XDG_STATE_HOME=/srv/released/state exec "$@"`

test('on one machine, the plan only starts what the power cut has stopped', async () => {
  await using project = unpack(release)
  const command = [process.execPath, inject('commandEntry'), 'plan', 'local.yaml', '--json']
  const output = execFileSync(
    'unshare',
    ['--map-root-user', '--mount', 'sh', '-ec', atOriginalPlaces, project.directory, ...command],
    { env: ownEnvironment(), encoding: 'utf8', stdio: 'pipe' },
  )

  const planned: { component: string; change: string }[] = JSON.parse(output).plan.components
  const changes = planned
    .filter(({ component }) => !['detector', 'watcher', 'entry'].includes(component))
    .map(({ component, change }) => [component, change])
  // A repair starts a replica as it was. A new digest would be an `apply`, and no job appears at all.
  const stopped = [...stateful, 'store', 'api', 'site', 'gallery']
  expect(Object.fromEntries(changes)).toEqual(Object.fromEntries(stopped.map((name) => [name, 'repair'])))
})

test('in a cluster, a deploy prepares the workloads and jobs that 0.7.0 has stored', async () => {
  const api = new MemoryApi()
  const scope = { connection: api.connect(), namespace: 'released-system', stack: 'system' }
  for (const object of parse(readFileSync(storedFile(release, 'cluster-system.yaml'), 'utf8')).items)
    if (object.kind === 'Secret') api.create(`/api/v1/namespaces/${scope.namespace}/secrets`, object)
  using cluster = createClusterTarget(scope)
  const { signal } = new AbortController()
  const [stored] = await readIntactReleases({ records: cluster.records, signal })

  const file = storedFile(release, 'system.yaml')
  const loaded = await loadStack({ path: file, environment: 'test', readFile: (path) => readFile(path, 'utf8') })
  if (!loaded.ok || stored === undefined) throw new Error(`The fixture does not open: ${JSON.stringify(loaded)}`)
  const target: OpenedTarget = {
    ...cluster,
    deadlines: {},
    prepare: (rendered, { missing }) =>
      cluster.prepare(rendered, { missing, places: { environment: {}, readFile }, signal }),
    commandIn: () => expect.unreachable(),
    supervise: () => expect.unreachable(),
    async [Symbol.asyncDispose]() {},
  }
  const context: CommandContext = {
    directory: dirname(file),
    home: dirname(file),
    environment: {},
    format: 'json',
    terminal: recordedTerminal().terminal,
    interruption: { drain: signal, force: signal, [Symbol.dispose]() {} },
  }
  const intent = { kind: 'deploy' } as const
  const { stack } = loaded
  const { prepared } = await prepareRelease({ stack, target, command: 'deploy', intent, flags: { file }, context })

  const components = [...stateful, 'api', 'migrate', 'pay', 'pay-with-secret', 'ticket']
  expect(versionsOf(prepared, components)).toEqual(versionsOf(stored.rendered, components))
})
