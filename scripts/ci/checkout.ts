import { spawnSync } from 'node:child_process'

/** Lists the files that differ from a commit, also untracked ones; a moved file has both paths. Returns undefined if Git lacks the commit. */
export function changedFiles(root: string, commit: string): string[] | undefined {
  const git = (...words: string[]) => spawnSync('git', words, { cwd: root, encoding: 'utf8' })
  const tracked = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', commit, '--')
  if (tracked.status !== 0) return undefined
  const untracked = git('ls-files', '--others', '--exclude-standard', '-z')
  return `${untracked.stdout}${tracked.stdout}`.split('\0').filter((file) => file !== '')
}

/** Returns the version number in the package.json of a commit, or undefined if Git lacks the commit. */
export function versionAt(root: string, commit: string): string | undefined {
  const shown = spawnSync('git', ['show', '--end-of-options', `${commit}:package.json`], {
    cwd: root,
    encoding: 'utf8',
  })
  return shown.status === 0 ? JSON.parse(shown.stdout).version : undefined
}
