import { appendFileSync, existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { outputOf, runCommandSync } from '../run-command.ts'
import { readFileIfPresent } from './atomic-file.ts'
import { upFrom } from './file-facts.ts'
import { type Home, ignoreFileOf } from './home.ts'

/** This branch tells Windlass's empty repository from one that a user has made. */
const markerHead = 'ref: refs/heads/protects-against-git-clean\n'
const gitTimeoutMs = 5_000

/**
 * Keeps `git clean -xfd` from deleting a home, by making it an empty Git repository, which that command skips.
 *
 * `git add -A` fails on an empty repository that is not ignored. So the home itself is marked only while a checkout ignores it, if
 * necessary through `info/exclude`. Otherwise, as before a `git init`, the directories inside are marked, which the home's own
 * .gitignore covers.
 */
export function protectFromGitClean(home: Home): void {
  try {
    if (ignoreFileOf(home) === undefined || statSync(home.root).uid !== process.getuid?.()) return
    const isIgnored = isInCheckout(home.root) && ensureIgnored(home)
    const { root, ...directories } = home
    const inside = existsSync(join(root, '.gitignore')) ? Object.values(directories) : []
    for (const directory of isIgnored ? [root] : inside) createMarker(directory)
    if (isIgnored === false) removeGitMarker(root)
  } catch {
    // A missing home or a full disk must not fail the command, and the next one tries again.
  }
}

/** Protects a home that is not marked yet. Unlike {@link protectFromGitClean}, this starts no Git for a marked home. */
export function protectUnmarkedHome(home: Home): void {
  if (!existsSync(join(home.root, '.git/HEAD'))) protectFromGitClean(home)
}

/** Removes the empty repository in a directory, unless it is the user's own. */
export function removeGitMarker(directory: string): void {
  const marker = join(directory, '.git')
  const head = join(marker, 'HEAD')
  if (!existsSync(head) || readFileIfPresent(head) !== markerHead) return
  if (!existsSync(join(marker, 'index'))) deleteOwn(marker)
}

function createMarker(directory: string): void {
  const head = join(directory, '.git/HEAD')
  if (!existsSync(directory) || readFileIfPresent(head)) return
  for (const name of ['objects', 'refs']) mkdirSync(join(directory, '.git', name), { recursive: true })
  writeFileSync(head, markerHead)
}

function isInCheckout(path: string): boolean {
  return upFrom(dirname(path)).some((directory) => existsSync(join(directory, '.git')))
}

/** Makes the checkout ignore the home, and returns whether it does; `undefined` if Git cannot tell. */
function ensureIgnored(home: Home): boolean | undefined {
  const name = basename(home.root)
  if (git(home, 'check-ignore', name) !== undefined) return true
  const excludePath = git(home, 'rev-parse', '--git-path', 'info/exclude')
  if (excludePath === undefined) return undefined
  const excludeFile = resolve(dirname(home.root), excludePath)
  if (!readFileIfPresent(excludeFile)?.split('\n').includes(name)) {
    mkdirSync(dirname(excludeFile), { recursive: true })
    appendFileSync(excludeFile, `\n${name}\n`)
  }
  return git(home, 'check-ignore', name) !== undefined
}

/** Runs Git beside the home, without the variables through which a hook points to its own repository. */
function git({ root }: Home, ...words: readonly string[]): string | undefined {
  const unset = ['GIT_DIR', 'GIT_WORK_TREE', 'GIT_INDEX_FILE'].flatMap((name) => ['-u', name])
  return outputOf(runCommandSync(['env', ...unset, 'git', ...words], { cwd: dirname(root), timeoutMs: gitTimeoutMs }))
}
