import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestProject } from 'vitest/node'
import { writeBundle } from '../../../scripts/build/bundle-programs.ts'
import { linkCheckout, programs } from '../../../scripts/build/product.ts'

const root = join(import.meta.dirname, '../../..')
/** The bundle finds the packages that it does not contain in the node_modules above it. */
const cache = join(root, 'node_modules/.cache')

/**
 * Bundles the command with its programs once. Tests start them hundreds of times, and most of a short run is spent on
 * loading modules: a bundle takes half the time.
 */
export async function setup(project: TestProject): Promise<() => Promise<void>> {
  await mkdir(cache, { recursive: true })
  const directory = await mkdtemp(join(cache, 'windlass-'))
  await writeBundle(programs, directory)
  linkCheckout(directory)
  project.provide('commandEntry', join(directory, 'src/programs/windlass.mjs'))
  return () => rm(directory, { recursive: true, force: true })
}
