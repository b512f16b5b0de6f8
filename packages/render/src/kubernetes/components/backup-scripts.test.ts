import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { IConfigMap, IContainer, IPodTemplate } from 'kubernetes-models/v1'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { podTemplateOf } from '../../object/demand.ts'
import { scriptText } from '../../script-text.ts'
import { renderObjects } from '../render-kubernetes.ts'
import { serveWithoutDeleting } from '../testing/restic-server.ts'
import { stackOf } from '../testing/stack-of.ts'

const hasRestic = /^restic 0\.(1[7-9]|[2-9]\d)/.test(String(spawnSync('restic', ['version']).stdout))
const password = { from: 'env', variable: 'PASSWORD' } as const

let directory: string

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'windlass-copies-'))
  write('password', 'right')
  mkdirSync(join(directory, 'data'))
})

afterEach(() => rmSync(directory, { recursive: true }))

function write(path: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(join(directory, path)), { recursive: true })
  writeFileSync(join(directory, path), text, { mode })
}

function objectsOf(backup: object, { environment = 'production', storage = {} } = {}) {
  const db = { kind: 'database', image: 'db:1', ports: { sql: 5432 }, storage: { size: '1Gi', ...storage } } as const
  const stack = stackOf({ db: { ...db, backup: { method: 'snapshot', ...backup } } })
  return renderObjects({ stack: { ...stack, environment } }).map(({ object }) => object)
}

function copyPodOf(copies: object = {}, options = {}) {
  const objects = objectsOf({ copies: { to: 'claim:vault', password, ...copies } }, options)
  return (objects.find(({ kind }) => kind === 'PodTemplate') as IPodTemplate).template?.spec
}

function variablesOf({ env = [] }: IContainer): Record<string, string | undefined> {
  return Object.fromEntries(env.map(({ name, value }) => [name, value]))
}

function run([program = '', ...words]: readonly string[], env: object) {
  return new Promise<{ code: unknown; output: string }>((resolve) =>
    execFile(program, words, { env: { PATH: process.env['PATH'], ...env } }, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? 0, output: stdout + stderr }),
    ),
  )
}

/** The pod that runs restic, with directories of this machine in place of its volumes. */
function copyPod(copies: object = {}, { environment = 'production', env = {} } = {}) {
  const container = copyPodOf(copies, { environment })?.containers[0] as IContainer
  const variables = {
    ...variablesOf(container),
    HOME: directory,
    NAMESPACE: 'shop',
    COPIES_DATA: join(directory, 'data'),
    RESTIC_REPOSITORY: join(directory, 'repository'),
    RESTIC_PASSWORD_FILE: join(directory, 'password'),
    ...env,
  }
  const call = (...args: readonly string[]) => run([...(container.command ?? []), ...args], variables)
  const listed = async () => JSON.parse((await call('list')).output) as { id: string; time: string; tags: string[] }[]
  return { call, listed, variables }
}

test('the script of a pod is the same whatever users write', () => {
  const hostKey = "ssh-ed25519 AAAA sam's key"
  const container = copyPodOf({ to: 'sftp://sam@example.org//the-podcast', hostKey })?.containers[0] as IContainer
  const script = scriptText('copies')
  expect(container.command).toEqual(['sh', '-c', script, 'copies'])
  expect(variablesOf(container)).toMatchObject({ COPIES_HOST_KEY: hostKey, COPIES_SSH_USER: 'sam' })
})

test.each([
  [{ class: 'fast' }, {}, 'fast'],
  [{ class: 'fast' }, { class: 'scratch' }, 'scratch'],
  [{ provisioner: 'ebs.csi.aws.com' }, {}, 'shop-shop-db-backup'],
])('the temporary volume of storage %j and copies %j has the class %s', (storage, copies, name) => {
  const data = copyPodOf(copies, { storage })?.volumes?.find((volume) => volume.name === 'data')
  expect(data?.ephemeral?.volumeClaimTemplate?.spec.storageClassName).toBe(name)
})

test('`before` and `after` reach the replica word for word, and `after` runs although the backup fails', async () => {
  const before = ['psql', '-c', `select point('before "backup"'), $$a$$; \`id\` $(id) \\`, 'two\nlines\n']
  const objects = objectsOf({ before, after: ['echo', '*'] })
  const config = objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name.includes('backup'))
  for (const [name, text] of Object.entries((config as IConfigMap).data ?? {})) write(`config/${name}`, text)
  write('bin/kubectl', `#!/bin/sh\n[ "$1" = exec ] && printf '%s\\0' "$@" >>"$HOME/calls"`, 0o755)
  const job = objects.find(({ kind }) => kind === 'CronJob')
  const container = (job && podTemplateOf(job)?.spec?.containers[0]) as IContainer
  const env = { ...variablesOf(container), HOME: directory, PATH: `${directory}/bin:${process.env['PATH']}` }
  expect((await run(['sh', join(directory, 'config/take-snapshots')], env)).code).toBe(1)
  const exec = ['exec', 'shop-db-0', '-c', 'db', '--']
  expect(readFileSync(join(directory, 'calls'), 'utf8').split('\0')).toEqual([
    ...exec,
    ...before,
    ...exec,
    'echo',
    '*',
    '',
  ])
})

/**
 * Runs the script of a backup with copies. Its `kubectl` stands in for storage whose snapshot becomes ready after `waits`
 * waits of 15 s, which also move the clock. Returns the exit code and the calls.
 */
async function takeBackup(backup: object, { waits = 0, restoreSize = '1Gi' }) {
  const objects = objectsOf({ copies: { to: 'claim:vault', password }, ...backup })
  const config = objects.find(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name.includes('backup'))
  for (const [name, text] of Object.entries((config as IConfigMap).data ?? {})) write(`config/${name}`, text)
  write('bin/sleep', '#!/bin/sh', 0o755)
  write('waits', '0')
  write('bin/date', '#!/bin/sh\nread -r waits <"$HOME/waits"; echo $((waits * 15))', 0o755)
  const kubectl = `#!/bin/sh
echo "$*" >>"$HOME/calls"
case $* in
create*name) cat >/dev/null; echo volumesnapshot/one ;;
wait*) read -r waits <"$HOME/waits"; echo $((waits + 1)) >"$HOME/waits"; [ "$waits" -ge ${waits} ] ;;
*restoreSize*) echo data-shop-db-0 one 2024-03-01T12:00:00Z ${restoreSize} ;;
get\\ job*conditions*) echo Complete ;;
patch* | create*) cat >/dev/null ;;
esac`
  write('bin/kubectl', kubectl, 0o755)
  const job = objects.find(({ kind }) => kind === 'CronJob')
  const container = (job && podTemplateOf(job)?.spec?.containers[0]) as IContainer
  const own = { POD_NAME: 'backup', POD_UID: '1', TERMINATION_LOG: join(directory, 'ending') }
  const env = { ...variablesOf(container), ...own, HOME: directory, PATH: `${directory}/bin:${process.env['PATH']}` }
  const { code } = await run(['sh', join(directory, 'config/take-snapshots')], env)
  return { code, calls: readFileSync(join(directory, 'calls'), 'utf8') }
}

test.each([
  { recoveryPointHours: 12, code: 0, last: /^patch --local/m },
  { recoveryPointHours: 0.26, code: 1, last: /^delete --wait=false volumesnapshot\/one$/m },
])('a snapshot that takes 20 minutes, with $recoveryPointHours hours allowed, ends with $code', async (expected) => {
  const { recoveryPointHours, code, last } = expected
  const taken = await takeBackup({ recoveryPointHours, schedule: '*/5 * * * *' }, { waits: 80 })
  expect(taken).toEqual({ code, calls: expect.stringMatching(last) })
})

test.each([
  ['2Gi', { dataSource: { name: 'one' }, resources: { requests: { storage: '2Gi' } } }],
  ['0', { dataSource: { name: 'one' } }],
])('the temporary volume of a snapshot of size %s gets %j', async (restoreSize, spec) => {
  const [, patch = ''] = /^patch .* -p (.*) -o json$/m.exec((await takeBackup({}, { restoreSize })).calls) ?? []
  expect(JSON.parse(patch).spec.template.spec.volumes[0].ephemeral.volumeClaimTemplate.spec).toEqual(spec)
})

test('the pod of a copy and its volume have valid names, however long that of the component is', () => {
  const db = { kind: 'database', image: 'db:1', ports: { sql: 5432 }, storage: { size: '1Gi' } } as const
  const backup = { method: 'snapshot', copies: { to: 'claim:vault', password } } as const
  const jobs = ['a', 'b'].map((last) => {
    const objects = renderObjects({ stack: stackOf({ [`${'d'.repeat(39)}${last}`]: { ...db, backup } }) })
    const job = objects.find(({ object }) => object.kind === 'CronJob')?.object
    return variablesOf((job && podTemplateOf(job)?.spec?.containers[0]) as IContainer)['BACKUP_COPY_JOB']
  })
  for (const job of jobs) expect(`${job}-x7k2p-data`).toMatch(/^shop-d[a-z0-9-]{1,57}$/)
  expect(jobs[0]).not.toBe(jobs[1])
})

describe.skipIf(!hasRestic)('copies (needs restic 0.17 or later)', () => {
  test('retention deletes old copies of its own environment only', async () => {
    const production = copyPod({ appendOnly: true })
    const staging = copyPod({ keep: { days: 1, weeks: 0, months: 0 } }, { environment: 'staging' })
    for (const pod of [production, staging])
      for (const day of ['01', '20'])
        expect(await pod.call('backup', 'data-shop-db-0', `2024-03-${day} 12:00:00`)).toMatchObject({ code: 0 })
    const kept = (await staging.listed()).map(({ time, tags }) => `${tags.at(-1)} ${time.slice(8, 10)}`)
    expect(kept.toSorted()).toEqual([
      'environment=production 01',
      'environment=production 20',
      'environment=staging 20',
    ])
  })

  test('retention spares the last copy before each new claim, until its longest period has passed', async () => {
    const timeOf = (daysAgo: number, hour: number) =>
      `${new Date(Date.now() - daysAgo * 86_400_000).toISOString().slice(0, 10)} ${hour}:00:00`
    const hoursAfter = async (weeks: number, time: string, claimed: string) => {
      const pod = copyPod({ keep: { days: 1, weeks, months: 0 } })
      expect(await pod.call('backup', 'data-shop-db-0', time, claimed)).toMatchObject({ code: 0 })
      return (await pod.listed()).map((copy) => Number(copy.time.slice(11, 13)))
    }
    for (const hour of [10, 11]) await copyPod({ appendOnly: true }).call('backup', 'data-shop-db-0', timeOf(5, hour))
    await hoursAfter(1, timeOf(5, 13), timeOf(5, 12))
    expect(await hoursAfter(1, timeOf(1, 15), timeOf(5, 14))).toEqual([11, 13, 15])
    expect(await hoursAfter(0, timeOf(1, 16), timeOf(5, 14))).toEqual([15, 16])
  })

  test('a restore returns every file, and sparse ones in their space', async () => {
    const files = ['lost+found/own', 'uploads/lost+found/cat.jpg', 'uploads/.windlass-empty-volume', 'sparse']
    for (const file of files) write(`data/${file}`, file)
    truncateSync(join(directory, 'data/sparse'), 64 * 2 ** 20)
    const pod = copyPod({ appendOnly: true })
    await pod.call('backup', 'data-shop-db-0', '2024-03-01 12:00:00')
    rmSync(join(directory, 'data'), { recursive: true })
    expect(await pod.call('restore', (await pod.listed())[0]?.id ?? '')).toMatchObject({ code: 0 })
    for (const file of files)
      expect(readFileSync(join(directory, 'data', file), 'utf8').startsWith(file), file).toBe(true)
    expect(statSync(join(directory, 'data/sparse')).blocks * 512).toBeLessThan(16 * 2 ** 20)
  })

  test('a restore works with a restic that lacks --sparse, as version 0.14 does', async () => {
    const older = `#!/bin/sh
      PATH=\${PATH#*:}
      case "$*" in *--sparse*) exit 1 ;; *--help*) restic "$@" | grep -v sparse ;; *) exec restic "$@" ;; esac`
    write('older/restic', older, 0o755)
    write('data/orders', 'kept')
    const pod = copyPod({ appendOnly: true }, { env: { PATH: `${directory}/older:${process.env['PATH']}` } })
    await pod.call('backup', 'data-shop-db-0', '2024-03-01 12:00:00')
    rmSync(join(directory, 'data'), { recursive: true })
    expect(await pod.call('restore', 'latest')).toMatchObject({ code: 0 })
    expect(readFileSync(join(directory, 'data/orders'), 'utf8')).toBe('kept')
  })

  test('the lock of a killed pod does not hold up the next backup or its retention', async () => {
    const pod = copyPod({ keep: { days: 1, weeks: 0, months: 0 } })
    await pod.call('backup', 'data-shop-db-0', '2024-03-01 12:00:00')
    const killed = spawn('restic', ['backup', '--stdin'], { env: { PATH: process.env['PATH'], ...pod.variables } })
    await expect.poll(() => readdirSync(join(directory, 'repository/locks')).join()).toMatch(/^[0-9a-f]{64}$/)
    killed.kill('SIGKILL')
    await once(killed, 'exit')
    await pod.call('backup', 'data-shop-db-0', '2024-03-20 12:00:00')
    expect((await pod.listed()).map(({ time }) => time.slice(8, 10))).toEqual(['20'])
  })

  test('the guard lets a pod start without copies, and after a failover only in the active cluster', async () => {
    const pod = copyPod({ appendOnly: true })
    expect(await pod.call('guard', 'eu', 'shop')).toMatchObject({ code: 0 })
    await pod.call('backup', 'data-shop-db-0', '2024-03-01 12:00:00')
    await pod.call('mark', 'us')
    expect(await pod.call('active')).toEqual({ code: 0, output: 'us\n' })
    expect(await pod.call('guard', 'us', 'shop')).toMatchObject({ code: 0 })
    expect(await pod.call('guard', 'eu', 'shop')).toEqual({
      code: 1,
      output: 'us has taken over; this data is outdated\n',
    })

    const entries = join(directory, 'repository/snapshots')
    for (const name of readdirSync(entries)) {
      rmSync(join(entries, name))
      writeFileSync(join(entries, name), 'damaged'.repeat(20))
    }
    expect(await pod.call('active')).toMatchObject({ code: 1 })
    write('password', 'wrong')
    expect(await pod.call('guard', 'us', 'shop')).toEqual({
      code: 12,
      output: expect.stringContaining('wrong password'),
    })
  })

  test('a destination that refuses every deletion takes further copies and the mark', async () => {
    await using server = await serveWithoutDeleting()
    const env = { RESTIC_REPOSITORY: `rest:http://127.0.0.1:${(server.address() as AddressInfo).port}/` }
    const pod = copyPod({ appendOnly: true }, { env })
    expect(await pod.call('backup', 'data-shop-db-0', '2024-03-01 12:00:00')).toMatchObject({ code: 0 })
    expect(await pod.call('backup', 'data-shop-db-0', '2024-03-02 12:00:00')).toEqual({
      code: 0,
      output: expect.stringContaining('Let the destination delete below locks/'),
    })
    expect(await pod.call('mark', 'us')).toMatchObject({ code: 0 })
    expect(await pod.listed()).toHaveLength(2)
  })

  test('a revoked key is no empty list, and no proof that there was no failover', async () => {
    const refusal = '<Error><Code>InvalidAccessKeyId</Code><Message>The key does not exist.</Message></Error>'
    await using server = createServer((_, response) => response.writeHead(403).end(refusal)).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const env = {
      RESTIC_REPOSITORY: `s3:http://127.0.0.1:${(server.address() as AddressInfo).port}/bucket`,
      AWS_ACCESS_KEY_ID: 'revoked',
      AWS_SECRET_ACCESS_KEY: 'revoked',
      COPIES_ANSWER_SECONDS: '2',
    }
    for (const command of ['list', 'active']) {
      const { code, output } = await copyPod({}, { env }).call(command)
      expect(code).not.toBe(0)
      expect(output).toContain('The copies cannot be reached')
    }
  })
})
