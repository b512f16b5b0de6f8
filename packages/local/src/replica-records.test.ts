import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ensureHome, type Home, homeAt } from './files/home.ts'
import type { DesiredReplica } from './state/desired-set.ts'
import { findLostData, recordHeldData } from './state/held-data.ts'
import { isStopped, recordStop } from './state/stops.ts'
import { rememberVote, unguardedVoteWarnings } from './supervisor/guards/last-votes.ts'

/** Makes a home in which `node-0` has these records, by their extensions. */
function homeWith(records: Readonly<Record<string, string>>): Home {
  const home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-records-')))
  onTestFinished(() => rmSync(home.root, { recursive: true }))
  ensureHome(home)
  for (const [extension, text] of Object.entries(records))
    writeFileSync(join(home.volumes, `node-0.${extension}`), text)
  return home
}

test('records from before versions still guard a replica', async () => {
  const home = homeWith({
    vote: '{"height":1203,"round":0,"step":3}',
    held: '{"directories":[{"path":"/lost/node-0","mountPoint":"/","identity":"1-2"}],"volumes":[]}',
    stopped: '',
  })
  expect(unguardedVoteWarnings(home, 'node-0')).toEqual([expect.stringContaining('height 1203')])
  expect(await findLostData(home, 'node-0')).toEqual(['/lost/node-0'])
  expect(isStopped(home, 'node-0')).toBe(true)
})

test('new records have a version beside the fields that older supervisors read', async () => {
  const home = homeWith({})
  const dataDirectory = join(home.data, 'node-0')
  mkdirSync(dataDirectory)
  writeFileSync(join(dataDirectory, 'vote'), '{"height":"7","round":1,"step":2}')
  await rememberVote(home, { name: 'node-0', launch: { dataDirectory }, care: { lastVote: 'vote' } } as DesiredReplica)
  recordHeldData(home, 'node-0', { paths: [dataDirectory], volumes: [] })
  recordStop(home, 'node-0')
  const read = (extension: string) => JSON.parse(readFileSync(join(home.volumes, `node-0.${extension}`), 'utf8'))
  expect(read('vote')).toEqual({ version: 1, height: 7, round: 1, step: 2 })
  expect(read('held')).toMatchObject({ version: 1, directories: [{ path: dataDirectory }], volumes: [] })
  expect(read('stopped')).toEqual({ version: 1, by: 'windlass' })
})

test('records of a later version are not misread, and a stop lasts', async () => {
  const home = homeWith({
    vote: '{"version":2,"height":0,"round":0,"step":0}',
    held: '{"version":2,"directories":[{"path":"/lost/node-0","mountPoint":"/","identity":"1-2"}],"volumes":[]}',
    stopped: '{"version":2}',
  })
  expect(unguardedVoteWarnings(home, 'node-0')).toEqual([expect.stringContaining('node-0.vote cannot be read')])
  expect(await findLostData(home, 'node-0')).toEqual([])
  expect(isStopped(home, 'node-0')).toBe(true)
})
