import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'

declare module 'vitest' {
  interface ProvidedContext {
    /** The directory into which npm has installed the packed command. */
    installedBin: string
  }
}

/** Installs the packed command once, unless `INSTALLED_PREFIX` names an installation. */
export function setup(project: TestProject): (() => void) | undefined {
  const given = process.env['INSTALLED_PREFIX']
  const prefix = given ?? mkdtempSync(join(tmpdir(), 'windlass-installed-'))
  project.provide('installedBin', join(prefix, 'bin'))
  if (given !== undefined) return undefined
  execFileSync(join(import.meta.dirname, 'install-command'), [prefix], { stdio: 'pipe' })
  return () => rmSync(prefix, { recursive: true })
}
