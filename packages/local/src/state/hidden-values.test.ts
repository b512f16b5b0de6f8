import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { protectFromGitClean } from '../files/git-protection.ts'
import { fileOfName, homeAt } from '../files/home.ts'
import { HiddenValues, pruneHiddenValues, storedHiddenValues } from './hidden-values.ts'

test('only unused values are pruned, also in a home outside any Git checkout', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'windlass-'))
  const home = homeAt(join(directory.path, '.windlass'))
  const values = new HiddenValues(home)
  const [released, desired] = ['released', 'desired', 'unused'].map((value) => JSON.stringify(values.hide(value)))
  values.store()
  writeFileSync(join(home.records, fileOfName('release-22')), String(released))
  writeFileSync(join(home.desired, fileOfName('processes/web')), String(desired))
  protectFromGitClean(home)
  expect(existsSync(join(home.records, '.git'))).toBe(true)
  pruneHiddenValues(home)
  expect(new Set(storedHiddenValues(home))).toEqual(new Set(['released', 'desired']))
})
