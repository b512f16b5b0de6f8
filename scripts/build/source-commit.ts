import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

const root = join(import.meta.dirname, '../..')

/** Returns the commit of these sources. The build of an image and an installation from a git URL may have no repository. */
export function sourceCommit(): string | undefined {
  const { WINDLASS_COMMIT: given, npm_package_resolved: url } = process.env
  const text = existsSync(join(root, '.git'))
    ? spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' }).stdout
    : (given ?? url)
  return /\b[0-9a-f]{40}\b/.exec(text ?? '')?.[0]
}
