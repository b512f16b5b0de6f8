import { execFileSync, spawnSync } from 'node:child_process'
import { basename } from 'node:path'
import type { TestContext } from 'vitest'
import type { Place } from './place.ts'

/** Skips a test unless Docker and compose work. Compose starts containers only with Docker. */
export function requireCompose({ skip }: TestContext): void {
  if (spawnSync('docker', ['ps']).status !== 0) skip('Docker does not run here')
  if (spawnSync('docker-compose', ['version']).status === 0) return
  skip('docker-compose is not installed')
}

/** Returns the name of a place's compose project, and functions that run Docker and compose there. */
export function engineOf(place: Place) {
  const run = (file: string, words: readonly string[]) =>
    execFileSync(file, words, { cwd: place.directory, encoding: 'utf8', stdio: 'pipe' }).trim()
  return {
    project: basename(place.directory).toLowerCase(),
    docker: (...words: string[]) => run('docker', words),
    compose: (...words: string[]) => run('docker-compose', words),
  }
}
