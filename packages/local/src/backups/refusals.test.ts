import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ensureHome, homeAt } from '../files/home.ts'
import { recordUsed, refuseDeletedMount, refuseLinkedData, refuseMissingDisk, refuseTooLarge } from './refusals.ts'

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-refusals-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  return directory
}

test.for(['.', 'rows'])('a link to %s on another disk is refused, other links are not', async (name) => {
  const [data, other] = [scratch(), scratch()]
  writeFileSync(join(other, 'rows'), 'a')
  mkdirSync(join(data, 'chain'))
  symlinkSync('chain', join(data, 'current'))
  symlinkSync('/nowhere', join(data, 'lock'))
  symlinkSync(process.execPath, join(data, 'node'))
  await refuseLinkedData(data)
  symlinkSync(join(other, name), join(data, 'chain/ancient'))
  await expect(refuseLinkedData(data)).rejects.toThrow('chain/ancient is a link to')
})

test('a missing directory is refused once it has had copies, until it is there again', () => {
  const home = homeAt(join(scratch(), 'home'))
  ensureHome(home)
  const repository = { address: join(scratch(), 'copies'), home: home.root, secrets: {}, inherited: {} }
  refuseMissingDisk(home, repository)
  recordUsed(home, repository)
  expect(() => refuseMissingDisk(home, repository)).toThrow('had the earlier copies, and is gone')
  mkdirSync(repository.address)
  refuseMissingDisk(home, repository)
})

test('a copy that does not fit is refused', () => {
  refuseTooLarge(scratch(), 1)
  expect(() => refuseTooLarge(scratch(), 2 ** 60)).toThrow(/needs \d+ MiB, and its disk has \d+ MiB free/)
})

test('a mounted directory that was deleted is refused with both of its paths', () => {
  const mount = { directory: join(scratch(), 'uploads'), target: '/files', prefix: [] }
  expect(() => refuseDeletedMount('store-0', mount)).toThrow('uploads, which store-0 mounts at /files, does not exist')
  mkdirSync(mount.directory)
  refuseDeletedMount('store-0', mount)
})
