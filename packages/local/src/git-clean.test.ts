import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ensureHome, homeAt } from './files/home.ts'
import { createLocalTarget } from './target/local-target.ts'

const { signal } = new AbortController()
const commit = 'git -c user.name=test -c user.email=test@example.invalid commit -q --allow-empty -m first'

/** Runs a script that creates the folder `app`, whose home is then tested. */
function project(script: string) {
  const directory = mkdtempSync(join(tmpdir(), 'windlass-git-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const shell = (line: string, cwd = join(directory, 'app')) =>
    execFileSync('sh', ['-ec', line], { cwd, encoding: 'utf8', stdio: 'pipe' })
  shell(script, directory)
  const home = homeAt(join(directory, 'app/.windlass'))
  const open = () => createLocalTarget({ home: home.root, resolveProgram: String, environment: {} })
  return { home, shell, open }
}

test.each([
  ['at the top of a checkout', 'git init app'],
  ['in a subfolder', 'git init; mkdir app'],
  ['in a linked worktree', `git init main; cd main; ${commit}; git worktree add ../app`],
])('an existing home %s survives git clean, and Git does not list it', async (_, script) => {
  const { home, shell, open } = project(script)
  ensureHome(home)
  writeFileSync(join(home.data, 'rows'), 'kept')
  await using _target = open()
  expect(shell('git clean -qxfd; git add -A; git status --short; cat .windlass/data/rows')).toBe('kept')
})

test('a new home is protected from its first change on, and can still be deleted', async () => {
  const { home, shell, open } = project('git init app')
  await using target = open()
  await target.lock.acquire({ holder: 'test', ttlMs: 1, signal })
  shell('git clean -xfd')
  expect(existsSync(home.lease)).toBe(true)
  await target.deleteHome({ signal })
  expect(existsSync(home.root)).toBe(false)
})

test.each([
  ['becomes a checkout later', 'mkdir app'],
  ['has a .gitignore that includes every directory', `git init app; printf '*\\n!*/\\n' >app/.gitignore`],
])('a project that %s keeps its data and its history', async (_, script) => {
  const { home, shell, open } = project(script)
  ensureHome(home)
  shell('echo kept >.windlass/data/rows; echo kept >.windlass/records/notes')
  await using target = open()
  expect(shell('git init -q; git add -A; git status --short; git clean -qxfd')).toBe('')
  expect(shell('cd .windlass; cat data/rows records/notes; rm data/rows records/notes')).toBe('kept\nkept\n')
  expect(Object.values(home).filter((directory) => !existsSync(directory))).toEqual([])
  ensureHome(home)
  await target.deleteHome({ signal })
  expect(existsSync(home.root)).toBe(false)
})
