import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LocalBackup } from '@windlass/target/local-backup'
import { newerFormat, otherMachine } from '@windlass/target/volumes'
import { expect, test } from 'vitest'
import { standInProgram, temporaryHome } from '../../../testing/stored-home.ts'
import type { HiddenValues } from '../../state/hidden-values.ts'
import { bytesOfCopy, contentsOfCopy, deleteOldCopies, listCopies, openRepository, repositoryOf } from './copies.ts'
import { originTagOf, snapshotsIn } from './copy-tags.ts'

/* A script answers for restic here, because each real call takes half a second. copies-held.test.ts uses the real one. */

const run = { signal: new AbortController().signal, report: () => undefined }
const backup = { environment: 'local', keep: { days: 3, weeks: 2, months: 0 } } as LocalBackup
const ownTags = ['windlass-local', 'environment=local', `machine=${hostname()}`]
const daysAgo = (days: number) => Date.now() - days * 86_400_000
const originAt = (home: string) => originTagOf({ home, directories: [{ target: '/data' }] })

/** The given tags replace the usual ones of the same name. */
function copy(id: string, ageDays: number, tags: readonly string[] = [], more: object = {}) {
  const byName = new Map([...ownTags, 'format=1', ...tags].map((tag) => [tag.split('=')[0], tag]))
  return { id, time: new Date(daysAgo(ageDays)), hostname: 'db-0', tags: [...byName.values()], ...more }
}

const mark = (tag: string) => copy(tag, 0, [], { tags: ['windlass-local', tag] })

function project() {
  const home = temporaryHome()
  const repository = {
    address: join(home.root, 'copies'),
    home: home.root,
    secrets: {},
    inherited: { PATH: home.root },
  }
  const answer = (script: string) => {
    const calls = standInProgram(home, 'restic', script)
    return () => calls().map((call) => call.replace('--retry-lock=2m ', ''))
  }
  const list = (copies: readonly object[], settings = backup) => {
    answer(`echo '${JSON.stringify(copies)}'`)
    return listCopies(repository, settings, run)
  }
  /** Returns the calls of restic, whose policy would remove the copies that are named `old…`. */
  const prune = async (copies: readonly { id: string }[], settings = backup) => {
    const groups = [{ remove: null }, { remove: copies.filter(({ id }) => id.startsWith('old')) }]
    const calls = answer(`echo progress; echo '${JSON.stringify(groups)}'`)
    await deleteOldCopies(repository, settings, { ...run, earlier: snapshotsIn(JSON.stringify(copies)) })
    return calls()
  }
  return { home, repository, answer, list, prune }
}

const policyFor = (...tags: string[]) =>
  `forget --tag ${[...ownTags, ...tags].join()} --group-by host --keep-within=2d --keep-daily=3 --keep-weekly=2 --keep-monthly=0 --keep-tag=held --dry-run --json`

test('nothing is deleted without `keep`, or while all copies of this machine and environment are recent', async () => {
  const { prune } = project()
  expect(await prune([copy('old', 90)], { ...backup, keep: undefined })).toEqual([])
  const others = ['machine=elsewhere', 'environment=test', originAt(tmpdir())].map((tag) => copy('old', 90, [tag]))
  expect(await prune([copy('new', 1.9), ...others])).toEqual([])
  expect(await prune([copy('new', 1), copy('kept', 2.1)])).toEqual([policyFor()])
})

test('beside another project, only copies that name this one are deleted', async () => {
  const { home, prune } = project()
  const copies = [copy('nameless', 90), copy('foreign', 90, [originAt(tmpdir())])]
  expect(await prune(copies)).toEqual([])
  const beforeMove = originAt(join(home.root, 'gone'))
  expect(await prune([...copies, copy('old', 90, [beforeMove])])).toEqual([
    policyFor(beforeMove),
    'forget --quiet --prune old',
  ])
})

test('the last copy of a replica before a break stays for the longest period, and a mark as long as its copy', async () => {
  const calls = await project().prune([
    copy('new', 1, [`follows=empty:${daysAgo(5)}`]),
    copy('old-other-replica', 6, [], { hostname: 'db-1' }),
    copy('old-before-break', 13),
    copy('old-earlier', 13.5, [`follows=empty:${daysAgo(14)}`]),
    copy('old-expired', 15),
    mark('changed=new'),
    mark('changed=gone'),
  ])
  expect(calls.slice(1)).toEqual([
    'forget --quiet --prune old-other-replica old-earlier old-expired',
    'forget --quiet changed=gone',
  ])
})

test.each([
  [[], [], { problem: undefined, consistency: 'unchecked', isDump: false, isForeign: false }],
  [[], ['incomplete'], { problem: 'restic could not read every file' }],
  [['files=in-use'], [], { consistency: 'changed' }],
  [['files=in-use'], ['unchanged'], { consistency: undefined }],
  [['files=at-rest'], [], { consistency: undefined }],
  [['files=at-rest'], ['changed'], { consistency: 'changed' }],
  [['format=2', 'dump=custom'], [], { problem: undefined, consistency: undefined, isDump: true }],
  [['format=2', 'dump=postgres'], [], { problem: undefined, isDump: true }],
  [['format=2', 'dump=future'], [], { problem: newerFormat }],
  [['format=3', 'dump=custom'], [], { problem: newerFormat }],
  [['machine=replaced', originAt(tmpdir())], [], { problem: undefined, isForeign: true }],
])('a copy with the tags %j and the marks %j is judged', async (tags, marks, found) => {
  expect(await project().list([copy('a', 1, tags), ...marks.map((name) => mark(`${name}=a`))])).toMatchObject([found])
})

test('an empty dump, and the copies of another project or of a machine that still runs, are not usable', async () => {
  const { home, list } = project()
  const empty = { summary: { total_bytes_processed: 0 } }
  const found = await list([
    copy('dump', 1, ['format=2', 'dump=custom'], empty),
    copy('project', 2, [originAt(tmpdir())]),
    copy('neighbour', 3, ['machine=neighbour']),
    copy('first', 4, [originAt(home.root)], empty),
    copy('replaced', 5, ['machine=replaced']),
  ])
  expect(found.map(({ problem }) => problem)).toEqual([
    'the dump is empty',
    `it is of the project in ${tmpdir()}`,
    otherMachine,
    undefined,
    undefined,
  ])
  expect(await list([copy('node', 1)], { ...backup, method: 'node' })).toMatchObject([{ consistency: undefined }])
})

test('a missing repository has no copies, and is created when it is opened', async () => {
  const { repository, answer } = project()
  const calls = answer('[ "$2" = init ] || exit 10')
  expect(await openRepository(repository, run)).toEqual([])
  expect(calls().sort()).toEqual(['init', 'snapshots --json --no-lock --tag windlass-local', 'unlock'])
  expect(await listCopies(repository, backup, run)).toEqual([])
})

test('the contents and the size of a copy are read without a lock', async () => {
  const { repository, answer } = project()
  const copies = JSON.stringify([copy('a', 1, ['format=2', 'dump=custom', originAt('/project')])])
  const calls = answer(
    `if [ "$2" = stats ]; then echo '{}'; echo '[0:00] {"total_size":12}'; else echo '${copies}'; fi`,
  )
  expect(await contentsOfCopy(repository, 'a', run)).toEqual({ directories: [{ target: '/data' }], dump: 'custom' })
  expect(await bytesOfCopy(repository, 'a', run)).toBe(12)
  expect(calls()).toEqual(['snapshots --json --no-lock a', 'stats --json --no-lock a'])
})

test('each component has its own repository, whose SSH key is no variable', () => {
  const values = { reveal: (hidden: string) => hidden.toUpperCase() } as HiddenValues
  const settings = {
    ...backup,
    to: '/mnt/copies//',
    stack: 'shop',
    values: { 'ssh-key': 'key', RESTIC_PASSWORD: 'word' },
  }
  const { address, sshKey, secrets } = repositoryOf(settings, 'db', { home: temporaryHome(), values, inherited: {} })
  expect([address, sshKey, secrets]).toEqual(['/mnt/copies/shop-db-backup', 'KEY', { RESTIC_PASSWORD: 'WORD' }])
})
