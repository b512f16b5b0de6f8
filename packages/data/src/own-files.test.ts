import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { deleteOwn, deleteOwnEntry, restrictToOwner } from './own-files.ts'

let directory: string

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'windlass-own-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
})

test('only recognised files are deleted, with the directories that become empty', () => {
  for (const path of ['ours/deep', 'mixed']) mkdirSync(join(directory, path), { recursive: true })
  for (const path of ['ours/deep/ours', 'mixed/ours', 'mixed/theirs']) writeFileSync(join(directory, path), path)
  deleteOwn(directory, (path) => !path.endsWith('theirs'))
  expect(readdirSync(directory, { recursive: true })).toEqual(['mixed', 'mixed/theirs'])
})

test('a link to a directory is emptied and stays, and links below it are not followed', () => {
  const [real, foreign, link] = ['real', 'foreign', 'link'].map((name) => join(directory, name)) as [
    string,
    string,
    string,
  ]
  for (const path of [real, foreign]) mkdirSync(path)
  writeFileSync(join(foreign, 'theirs'), 'kept')
  writeFileSync(join(real, 'ours'), '')
  symlinkSync(foreign, join(real, 'elsewhere'))
  symlinkSync(real, link)
  deleteOwn(link)
  expect(readdirSync(link)).toEqual([])
  expect(readFileSync(join(foreign, 'theirs'), 'utf8')).toBe('kept')
})

test('nothing to delete is no error', () => {
  deleteOwn(join(directory, 'missing'))
  expect(existsSync(directory)).toBe(true)
})

test('a file becomes private', () => {
  const path = join(directory, 'secret')
  writeFileSync(path, '', { mode: 0o644 })
  expect(restrictToOwner(path)).toBe(true)
  expect(statSync(path).mode & 0o777).toBe(0o600)
  expect(restrictToOwner(path)).toBe(true)
})

test('a file or an empty directory stays unless it is recognised', () => {
  writeFileSync(join(directory, 'file'), '')
  mkdirSync(join(directory, 'empty'))
  for (const isOurs of [false, true]) {
    for (const name of ['empty', 'file']) deleteOwn(join(directory, name), () => isOurs)
    expect(readdirSync(directory)).toEqual(isOurs ? [] : ['empty', 'file'])
  }
})

test('deleting one entry never deletes what is in it or behind it', () => {
  for (const name of ['empty', 'full']) mkdirSync(join(directory, name))
  for (const name of ['file', 'full/file']) writeFileSync(join(directory, name), '')
  symlinkSync(join(directory, 'full'), join(directory, 'link'))
  for (const name of ['empty', 'full', 'file', 'link', 'missing']) deleteOwnEntry(join(directory, name))
  expect(readdirSync(directory, { recursive: true })).toEqual(['full', 'full/file'])
})

test.each([deleteOwn, deleteOwnEntry])('an unexpected error of the system is not hidden (%#)', (remove) => {
  expect(() => remove(`${directory}/.`)).toThrow('EINVAL')
})
