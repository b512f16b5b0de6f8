import { expect, test } from 'vitest'
import { CommandPlace } from '../harness/command-place.ts'
import { goLiveChecks } from '../harness/go-live-checks.ts'
import { kubectl } from '../harness/kubectl.ts'
import { registryImage } from '../harness/registry-image.ts'
import { mirror } from '../harness/stacks/two-regions.ts'

const resources = { requests: { cpu: '10m', memory: '128Mi' }, limits: { cpu: '1', memory: '1Gi' } }
const small = { resources, storage: { size: '1Gi', reclaim: 'Delete' } }
const snapshots = { method: 'snapshot', image: 'backup-tools:1' }

test('a chain returns from the archive that `windlass node backup` wrote, and its detector from a snapshot', async () => {
  const node = {
    ...small,
    kind: 'chain',
    image: await registryImage('node'),
    consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 3 },
    config: { mining: { maxHashesPerSecond: 2000 } },
    backup: { method: 'archive', image: await registryImage('windlass'), args: ['node', 'backup'], size: '1Gi' },
  }
  const sources = [
    { kind: 'blocks', path: 'mainnet-sample' },
    { kind: 'node', component: 'node' },
  ]
  const image = await registryImage('detector')
  const detector = {
    ...small,
    kind: 'detector',
    image,
    sources,
    backup: snapshots,
  }
  await using place = await CommandPlace.make({ stack: { components: { node, detector } } })
  await place.ends(0, 'deploy')
  await place.ends(0, 'backup')
  const { backups } = await place.json<{ backups: readonly { id: string }[] }>('backup', 'list', 'node')
  const height = Number(/block-(\d+)/.exec(backups[0]?.id ?? '')?.[1])
  expect(height).toBeGreaterThan(0)
  expect((await place.ends(0, 'drill')).stdout).toContain('has the hash of the live chain')
  expect((await place.ends(0, 'restore', '--yes')).stderr).toContain('restoring the archive')
  const nodes = (await place.rows()).filter(({ component }) => component === 'node')
  expect(nodes.map((row) => (row.height ?? 0) >= height)).toEqual([true, true, true])
})

test('a chain that has gained a node returns from its snapshots, and that node keeps its key', async () => {
  const node = {
    ...small,
    kind: 'chain',
    replicas: 3,
    image: await registryImage('node'),
    consensus: { blockTimeSeconds: 2, initialDifficultyHexDigits: 2 },
    config: { mining: { maxHashesPerSecond: 200 } },
    backup: snapshots,
  }
  await using place = await CommandPlace.make({ stack: { components: { node } } })
  const onNewNode = (script: string) => kubectl(place.namespace, 'exec', 'tested-node-3', '--', 'node', '-p', script)
  const files = () => onNewNode("fs.readdirSync('/data').join()")
  await place.ends(0, 'deploy')
  await place.ends(0, 'backup')
  place.write({ node: { replicas: 4 } })
  await place.ends(0, 'deploy', '--no-backup')
  await onNewNode("for (const name of ['own.key', 'later']) fs.writeFileSync('/data/' + name, '')")
  expect((await place.ends(0, 'restore', 'node', '--yes')).stdout).toContain('for lack of a backup: tested-node-3')
  expect(await files()).toMatch(/^(?!.*later).*own\.key/)
  expect(await kubectl(place.namespace, 'logs', 'tested-node-3')).toContain('a peer has supplied the former head')
  await place.ends(0, 'restore', 'node', '--undo')
  expect(await files()).toContain('later')
})

test('a cache with replicas returns with its keys, on every replica, in a restore, its undo and a rollback', async () => {
  const exporter = { image: 'redis:7', command: ['prometheus-redis-exporter'] }
  const redis = { kind: 'cache', image: 'redis:7', replicas: 3, config: { maxMemoryMiB: 64 }, exporter }
  await using place = await CommandPlace.make({
    stack: { components: { cache: { ...small, ...redis, backup: snapshots } } },
  })
  const onAll = (...words: readonly string[]) =>
    Promise.all(
      [0, 1, 2].map(async (ordinal) =>
        (await kubectl(place.namespace, 'exec', `tested-cache-${ordinal}`, '--', 'redis-cli', ...words)).trim(),
      ),
    )
  /** Expects a word on all replicas, and a single master whose next word reaches the others. */
  const expectWord = async (word: string, next: string) => {
    await expect.poll(() => onAll('get', 'word')).toEqual([word, word, word])
    await expect
      .poll(async () => (await onAll('set', 'word', next)).filter((answer) => answer === 'OK'))
      .toHaveLength(1)
    await expect.poll(() => onAll('get', 'word')).toEqual([next, next, next])
  }
  await place.ends(0, 'deploy')
  await expectWord('', 'saved')
  await place.ends(0, 'backup')
  await expectWord('saved', 'later')
  await place.ends(0, 'restore', '--yes')
  await expectWord('saved', 'restored')
  await place.ends(0, 'restore', '--undo')
  await expectWord('later', 'unmigrated')
  await place.ends(0, 'drill')

  place.write({ migrate: { kind: 'job', image: 'redis:7', needs: ['cache'], resources, pod: { command: ['true'] } } })
  await place.ends(0, 'deploy')
  await expectWord('unmigrated', 'migrated')
  await place.ends(0, 'rollback', '--restore')
  await expectWord('unmigrated', 'again')
})

test('a backup that cannot work is reported beforehand, and does not cost the others theirs', async () => {
  const pod = { command: ['node', '-e', "require('node:net').createServer().listen(9000)"] }
  const files = { ...small, kind: 'database', image: 'node:24-bookworm-slim', ports: { any: 9000 }, pod }
  const locking = { before: ['touch', '/data/locked'], after: ['mv', '/data/locked', '/data/released'] }
  const broken = { ...files, backup: { ...snapshots, snapshotClass: 'missing', ...locking } }
  const components = { broken, saved: { ...files, backup: snapshots } }
  await using place = await CommandPlace.make({ stack: { components } })
  await place.ends(0, 'deploy')
  const { stdout } = await place.run('preflight', ...mirror)
  expect(stdout).toContain('The cluster has no VolumeSnapshotClass missing')
  const { stderr } = await place.ends(1, 'backup')
  expect(stderr).toMatch(/saved was backed up.*tested-broken-backup-\w+ failed.*not usable.*missing/s)
  expect(await kubectl(place.namespace, 'exec', 'tested-broken-0', '--', 'ls', '/data')).toContain('released')
  expect(await place.names('/apis/snapshot.storage.k8s.io/v1', 'volumesnapshots')).toEqual([
    expect.stringMatching(/^data-tested-saved-0-/),
  ])

  place.write({ broken: { backup: { ...snapshots, before: ['false'] } } })
  await place.ends(0, 'deploy')
  expect((await place.ends(1, 'backup')).stderr).toMatch(/tested-broken-backup-\w+ failed.*exit code 1/s)

  await place.ends(0, 'restore', 'saved', '--yes')
  expect((await place.ends(0, 'down', '--volumes', '--yes')).stdout).toMatch(
    /these claims stay, with their data: data-tested-saved-0-[\w-]+\nthese snapshots stay: data-tested-saved-0-/,
  )
})

test('data without a backup is named by preflight, and go-live wants its loss confirmed', async () => {
  const unsaved = { ...small, kind: 'database', image: await registryImage('stand-in'), ports: { http: 8080 } }
  await using place = await CommandPlace.make({ stack: { components: { unsaved } }, tier: 'staging' })
  await place.ends(0, 'deploy')
  expect((await place.run('preflight', ...mirror)).stdout).toContain('have data but no backup: unsaved')
  const word = 'backup-waived/unsaved'
  expect((await goLiveChecks(place)).get(word)).toMatchObject({ state: 'confirm' })
  expect((await goLiveChecks(place, { words: ['--confirmed', word] })).get(word)).toMatchObject({ state: 'confirmed' })
})
