import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readFileIfPresent } from '../../files/atomic-file.ts'
import { ensureHome, homeAt } from '../../files/home.ts'
import { removeHome } from './remove-home.ts'

test.each([
  ['.windlass', '*\n'],
  ['project', undefined],
])('a home named %s gets the .gitignore %j, and is removed without a trace', async (name, ignored) => {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-home-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const home = homeAt(join(directory, name))
  ensureHome(home)
  expect(readFileIfPresent(join(home.root, '.gitignore'))).toBe(ignored)
  await removeHome(home, new AbortController().signal)
  expect(existsSync(home.root)).toBe(false)
})
