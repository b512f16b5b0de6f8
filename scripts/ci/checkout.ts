import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'

/** Lists the files that differ from a commit, also untracked ones; a moved file has both paths. Returns undefined if Git lacks the commit. */
export function changedFiles(root: string, commit: string): string[] | undefined {
  const git = (...words: string[]) => spawnSync('git', words, { cwd: root, encoding: 'utf8' })
  const tracked = git('diff', '--name-only', '--no-renames', '-z', '--end-of-options', commit, '--')
  if (tracked.status !== 0) return undefined
  const untracked = git('ls-files', '--others', '--exclude-standard', '-z')
  return `${untracked.stdout}${tracked.stdout}`.split('\0').filter((file) => file !== '')
}

/** Lists the paths of a checkout without the help of Git, and without what is installed or built. */
export function allFiles(root: string): string[] {
  return globSync('**/*', { cwd: root, exclude: (path) => ['node_modules', 'dist'].includes(basename(path)) })
}

/** Returns the packages that each package or its tests import directly, by the names of their folders. */
export function packageImports(root: string): Record<string, string[]> {
  const imports: Record<string, string[]> = {}
  for (const path of globSync('packages/*/package.json', { cwd: root })) {
    const { dependencies, devDependencies } = JSON.parse(readFileSync(join(root, path), 'utf8'))
    const names = Object.keys({ ...dependencies, ...devDependencies })
    imports[basename(dirname(path))] = names
      .filter((name) => name.startsWith('@windlass/'))
      .map((name) => basename(name))
  }
  return imports
}
