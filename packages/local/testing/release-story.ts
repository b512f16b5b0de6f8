import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { carryFilesTo, exchangeFiles } from '../src/releases/carry-files.ts'
import { writeInventory } from '../src/releases/inventory.ts'
import { pruneReleases } from '../src/releases/prune-releases.ts'
import { linkSharedPaths } from '../src/releases/shared-paths.ts'
import { appOf, recordBuiltRelease, releasePath, type SourceRule } from '../src/state/release-directories.ts'
import { temporaryHome } from './stored-home.ts'

const contentOf = (number: number) => `${number}`.padStart(16, '0')

export function writeFile(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, text)
}

/** Builds, starts and ends the releases of one component as its supervisor would, but without processes. Releases have numbers from 1. */
export class ReleaseStory {
  readonly home = temporaryHome()
  readonly id = 'processes/api'
  /** The user's directory. */
  readonly checkout = join(this.home.root, 'checkout')
  /** The release of each running replica. */
  readonly running = new Map<string, number>()
  builds = 0

  path(release: number, name = ''): string {
    return join(appOf(releasePath(this.home, this.id, contentOf(release))), name)
  }

  read(release: number, name: string): string | undefined {
    return existsSync(this.path(release, name)) ? readFileSync(this.path(release, name), 'utf8') : undefined
  }

  write(release: number, files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) writeFile(this.path(release, name), text)
  }

  async build(files: Readonly<Record<string, string>> = {}, settings: Partial<SourceRule> = {}): Promise<number> {
    const number = ++this.builds
    const path = dirname(this.path(number))
    const rule = { directory: this.checkout, shared: [], excluded: [], ...settings }
    this.write(number, { 'main.js': `version ${number}`, ...files })
    linkSharedPaths(this.path(number), rule)
    await writeInventory(path)
    recordBuiltRelease(path, { rule, files: {}, links: {}, subdirectory: '' }, number)
    return number
  }

  start(release: number, replica = 'api-0'): void {
    carryFilesTo(this.#state(), { replica, content: contentOf(release) })
    this.running.set(replica, release)
  }

  end(replica = 'api-0'): void {
    this.running.delete(replica)
    this.exchange()
  }

  /** Ends the only replica, and starts it in a release. */
  replace(release: number): void {
    this.end()
    this.start(release)
  }

  exchange(): void {
    exchangeFiles(this.#state())
  }

  /** Deletes all releases that do not run and that Windlass can do without. */
  prune(): Promise<void> {
    return pruneReleases(
      this.home,
      [...this.running.values()].map((release) => dirname(this.path(release))),
    )
  }

  #state() {
    return { home: this.home, id: this.id, running: new Set(this.running.keys()) }
  }
}
