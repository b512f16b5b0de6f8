import { lstatSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { ifReadable, isDirectory, isInside, realDirectory, upFrom } from '../files/file-facts.ts'
import { appOf, type BuiltRelease } from '../state/release-directories.ts'

/** Finds out where the names in a release really lead. It remembers each directory, because one may hold many thousands of files. */
export class ReleasePaths {
  readonly #release: BuiltRelease
  readonly #app: string
  readonly #sharedPaths: ReadonlyMap<string, string>
  readonly #outsideDirectories = new Map<string, string | undefined>()

  constructor(release: BuiltRelease) {
    const { directory, shared } = release.sources.rule
    this.#release = release
    this.#app = appOf(release.path)
    this.#sharedPaths = new Map(shared.map((name) => [join(name).replace(/\/$/, ''), resolve(directory, name)]))
  }

  /** Whether the release has a place for a name, which may begin with `../`. */
  includes(name: string): boolean {
    return !name.startsWith('../') || isInside(join(this.#release.directory, name), this.#app)
  }

  /** Returns the path outside the release at which it sees a name, because that is shared or below a link. */
  outside(name: string): string | undefined {
    const parent = dirname(name)
    if (!this.#outsideDirectories.has(parent)) this.#outsideDirectories.set(parent, this.#outsideDirectory(parent))
    const directory = this.#outsideDirectories.get(parent)
    if (directory !== undefined) return join(directory, basename(name))
    const shared = this.#sharedPaths.get(name)
    const isLink = shared && ifReadable(() => lstatSync(join(this.#release.directory, name)))?.isSymbolicLink()
    return isLink ? shared : undefined
  }

  /** Call this after a link was created or removed. */
  forget(): void {
    this.#outsideDirectories.clear()
  }

  #outsideDirectory(name: string): string | undefined {
    const path = join(this.#release.directory, name)
    const present = upFrom(path).find(isDirectory) ?? '/'
    const real = realDirectory(present)
    const hasLeft = isInside(present, this.#app) && !isInside(real, realDirectory(this.#app))
    return hasLeft ? real + path.slice(present.length) : undefined
  }
}
