import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { apiServer } from './harness/api-server.ts'
import { CommandPlace } from './harness/command-place.ts'
import { kubectl } from './harness/kubectl.ts'
import { unscheduled } from './harness/stacks/unscheduled.ts'

const image = 'backup-tools:1'
const resources = { requests: { cpu: '10m', memory: '16Mi' }, limits: { cpu: '1', memory: '512Mi' } }
const copies = { to: 'claim:vault', password: { from: 'literal', value: 'for-tests', test: true }, image }
const files = (method: string, replicas: number) => ({
  ...{ kind: 'database', image: 'node:24-bookworm-slim', ports: { any: 9000 }, replicas, resources },
  pod: { command: ['node', '-e', "net.createServer().listen(9000); process.on('SIGTERM', process.exit)"] },
  storage: { size: '1Gi', reclaim: 'Delete' },
  backup: { ...unscheduled, method, image, copies, before: [] },
})

/** A pod that has the destination, for what happens to copies behind the back of Windlass. */
const keeper = {
  securityContext: { runAsUser: 1000, runAsNonRoot: true, fsGroup: 1000, seccompProfile: { type: 'RuntimeDefault' } },
  terminationGracePeriodSeconds: 0,
  containers: [
    {
      ...{ name: 'keeper', image, command: ['sleep', 'infinity'], resources },
      env: Object.entries({ RESTIC_REPOSITORY: '/vault/tested-two-backup', RESTIC_PASSWORD: 'for-tests' }).map(
        ([name, value]) => ({ name, value }),
      ),
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      volumeMounts: [{ name: 'vault', mountPath: '/vault' }],
    },
  ],
  volumes: [{ name: 'vault', persistentVolumeClaim: { claimName: 'vault' } }],
}

describe('the copies of a release', { tags: 'rare' }, () => {
  let place: CommandPlace

  const replicas = ['tested-one-0', 'tested-one-1', 'tested-two-0']
  const shell = (pod: string, script: string) => kubectl(place.namespace, 'exec', pod, '--', 'sh', '-c', script)
  const write = (word: string) => Promise.all(replicas.map((pod) => shell(pod, `printf ${word} >/data/word`)))
  const words = () => Promise.all(replicas.map((pod) => shell(pod, 'cat /data/word')))

  beforeAll(async () => {
    place = await CommandPlace.make({ stack: { components: { one: files('snapshot', 2), two: files('copy', 1) } } })
    await place.ends(0, 'deploy')
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    const metadata = { name: 'vault', namespace: place.namespace }
    await apiServer().create({ object: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec } })
    await apiServer().create({ object: { apiVersion: 'v1', kind: 'Pod', metadata, spec: keeper } })
    await write('saved')
    await place.ends(0, 'backup')
  })

  afterAll(() => place?.[Symbol.asyncDispose]())

  test('restore one replica, or all components', async () => {
    await write('later')
    await place.ends(0, 'restore', 'one-1', '--yes')
    expect(await words()).toEqual(['later', 'saved', 'later'])
    await place.ends(0, 'restore', '--yes')
    expect(await words()).toEqual(['saved', 'saved', 'saved'])
  })

  test('include an empty volume', async () => {
    await shell('tested-two-0', 'rm /data/word')
    await place.ends(0, 'backup', 'two')
    await write('later')
    await place.ends(0, 'restore', 'two', '--yes')
    expect(await shell('tested-two-0', 'ls -A /data')).toBe('')
  })

  test('are passed over if they are foreign or incomplete, and refused if they are newer', async () => {
    const save = 'restic --no-cache backup --stdin --host data-tested-two-0 --tag windlass'
    const { backups } = await place.json<{ backups: { id: string }[] }>('backup', 'list', 'two')
    await shell('vault', `echo | ${save},format=1,environment=staging`)
    const partial = /snapshot (\w+) saved/.exec(await shell('vault', `echo | ${save},format=1,environment=test`))?.[1]
    await shell('vault', `echo | restic --no-cache backup --stdin --tag windlass,incomplete=${partial}`)
    const { restores } = await place.json<{ restores: object[] }>('restore', 'two', '--beside')
    expect(restores).toMatchObject([{ volumes: [{ id: backups[0]?.id }] }])
    const newer = /snapshot (\w+) saved/.exec(await shell('vault', `echo | ${save},format=2,environment=test`))?.[1]
    expect((await place.ends(1, 'restore', 'two', '--yes')).stderr).toContain('a newer version of Windlass wrote it')
    await shell('vault', `restic --no-cache forget ${newer}`)
  })

  test('change nothing if one of them is damaged', async () => {
    await write('later')
    const claims = await place.uidsOfClaims()
    await shell(
      'vault',
      'for pack in $RESTIC_REPOSITORY/data/*/*; do chmod u+w $pack; printf damaged | dd of=$pack conv=notrunc; done',
    )
    expect((await place.ends(1, 'restore', '--yes')).stderr).toContain('ciphertext verification failed')
    expect(await words()).toEqual(['later', 'later', 'later'])
    await expect.poll(() => place.uidsOfClaims()).toEqual(claims)
  })
})
