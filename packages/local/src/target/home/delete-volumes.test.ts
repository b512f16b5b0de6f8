import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { dataDirectoryOf, ensureHome, homeAt } from '../../files/home.ts'
import { recordContainer } from '../../state/container-records.ts'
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
