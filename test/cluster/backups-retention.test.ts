import { expect, test } from 'vitest'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const server = "net.createServer().listen(9000); process.on('SIGTERM', process.exit)"
const db = {
  kind: 'database',
  image: 'node:24-bookworm-slim',
  ports: { any: 9000 },
  pod: { command: ['node', '-e', server] },
  resources: { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '512Mi' } },
  storage: { size: '64Mi', reclaim: 'Delete' },
  backup: { ...unscheduled, method: 'snapshot', image: 'backup-tools:1', keep: 1 },
}

test('the last snapshot before each empty start stays, and a new program gets one first', {
  tags: 'rare',
}, async () => {
  await using place = await CommandPlace.make({ stack: { components: { db } } })
  const inNamespace = (...words: string[]) => kubectl(place.namespace, ...words)
  const snapshots = async () =>
    (await inNamespace('get', 'volumesnapshots', '--sort-by=.metadata.creationTimestamp', '-o', 'name'))
      .trim()
      .split('\n')
  const backUp = async () => {
    await place.ends(0, 'backup')
    return (await snapshots()).at(-1)
  }
  const loseData = async () => {
    await inNamespace('scale', 'statefulset/tested-db', '--replicas=0')
    await inNamespace('delete', 'persistentvolumeclaim', 'data-tested-db-0')
    await inNamespace('scale', 'statefulset/tested-db', '--replicas=1')
    await inNamespace('rollout', 'status', 'statefulset/tested-db')
  }

  await place.ends(0, 'deploy')
  await backUp()
  const beforeFirstLoss = await backUp()
  await loseData()
  const beforeSecondLoss = await backUp()
  await loseData()
  await backUp()
  const newest = await backUp()
  await expect.poll(snapshots).toEqual([beforeFirstLoss, beforeSecondLoss, newest])

  place.write({ db: { pod: { command: ['node', '-e', `${server} // 2`] } } })
  expect((await place.ends(0, 'deploy')).stdout).toContain('db is backed up first')
  expect((await snapshots()).at(-1)).not.toBe(newest)
})
