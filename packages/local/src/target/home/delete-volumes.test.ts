import { existsSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { standInProgram } from '../../../testing/stored-home.ts'
import { dataDirectoryOf, ensureHome, homeAt } from '../../files/home.ts'
import { recordContainer, sharedDirectoryOf } from '../../state/container-records.ts'
import { finishedAtMs, recordFinished } from '../../state/finished-jobs.ts'
import { claimVolumes } from '../../state/volumes.ts'
import { deleteVolumes } from './delete-volumes.ts'

const id = 'processes/db'

function homeWithData() {
  const home = homeAt(mkdtempSync(join(tmpdir(), 'windlass-volumes-')))
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(home.root, { recursive: true })
  })
  const directory = dataDirectoryOf(home, id, 0)
  ensureHome(home)
  mkdirSync(directory)
  claimVolumes(home, id, [directory])
  return { home, directory }
}

test('a volume that the engine refuses to delete is reported, and stays on record until it is gone', () => {
  const { home, directory } = homeWithData()
  const refuseWith = (volumes: string) => {
    const script = `#!/bin/sh\nif [ "$2" = ls ]; then echo ${volumes}; else echo refused >&2; exit 1; fi`
    writeFileSync(join(home.root, 'docker'), script, { mode: 0o755 })
  }
  vi.stubEnv('PATH', home.root)
  recordContainer(directory, { runtime: 'docker', name: 'windlass-db' })
  refuseWith('windlass-db')
  expect(() => deleteVolumes(home, id)).toThrow('docker did not delete the volume windlass-db: refused')
  expect(existsSync(directory)).toBe(true)
  refuseWith('another')
  deleteVolumes(home, id)
  expect(existsSync(directory)).toBe(false)
})

test("a program's own volume.json is data, not the record of a volume", () => {
  const { home, directory } = homeWithData()
  writeFileSync(join(directory, 'volume.json'), '{"traded": 12}')
  deleteVolumes(home, id)
  expect(existsSync(directory)).toBe(false)
})

test('a job whose data is deleted no longer counts as finished', () => {
  const { home } = homeWithData()
  recordFinished(home, 'db-0', { revision: 'first', needs: [], id })
  deleteVolumes(home, id)
  expect(finishedAtMs(home, 'db-0')).toBeUndefined()
})

test('only the logs and the last vote of its own replicas go with the data', () => {
  const { home } = homeWithData()
  const others = ['db-0.log.saved', 'db-01.log', 'old-db-0.log']
  for (const name of ['db-0.log', 'db-0.log.12', 'db-0.log.1.2.times', 'db-0.log.copy', ...others])
    writeFileSync(join(home.logs, name), '')
  for (const name of ['db-0.vote', 'node-0.vote']) writeFileSync(join(home.volumes, name), '')
  deleteVolumes(home, id)
  expect([home.logs, home.volumes].map((cwd) => globSync('*', { cwd }).sort())).toEqual([others, ['node-0.vote']])
})

test.each([true, false])('a shared volume stays while another container uses it: %s', (isUsed) => {
  const { home } = homeWithData()
  const directory = sharedDirectoryOf(home, 'files')
  claimVolumes(home, id, [directory])
  recordContainer(directory, { runtime: 'docker', name: 'windlass-files' })
  const calls = standInProgram(home, 'docker', isUsed ? 'echo another' : '')
  deleteVolumes(home, id)
  expect(existsSync(directory)).toBe(isUsed)
  expect(calls()).toEqual([
    'ps --all --quiet --filter volume=windlass-files',
    ...(isUsed ? [] : ['volume rm --force windlass-files']),
  ])
})
