import { mkdirSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { z } from 'zod'
import { fileAt, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { isSource } from './file-kinds.ts'

const recordSchema = z.strictObject({
  /** Up to this time, all that programs wrote is recorded. */
  checkedAtMs: z.number(),
  /**
   * By path, relative to the home. `always`: the file is data from now on. `below`: so is everything in the directory,
   * except for source code. A time: the file is data until it is changed later, as generated code is.
   */
  paths: z.record(z.string(), z.union([z.enum(['always', 'below']), z.number()])),
})

const recordFile = defineFile({
  name: 'programs/written.json',
  schema: recordSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'Files that programs have written may be taken for code.',
})

type Mark = z.infer<typeof recordSchema>['paths'][string]

export const writtenRecordOf = (home: Home) => recordFile.pathIn(home)

/** The files that programs have written among the user's code. Only the supervisor saves them. */
export class WrittenFiles {
  /** `undefined` if no supervisor has recorded anything. */
  checkedAtMs: number | undefined
  readonly #home: Home
  readonly #marks = new Map<string, Mark>()
  #hasDirectories = false
  #isChanged = false

  constructor(home: Home) {
    this.#home = home
    const record = recordFile.read(writtenRecordOf(home))
    const root = realDirectory(home.root)
    this.checkedAtMs = record?.checkedAtMs
    for (const [path, mark] of Object.entries(record?.paths ?? {})) this.mark(resolve(root, path), mark)
    this.#isChanged = false
  }

  /** Whether there are marks that {@link save} has not stored. */
  get isChanged(): boolean {
    return this.#isChanged
  }

  isData(path: string): boolean {
    const mark = this.#marks.get(path)
    return typeof mark === 'number' ? fileAt(path)?.mtimeMs === mark : this.isAlwaysData(path)
  }

  /** Whether a path is data whatever happens to it. */
  isAlwaysData(path: string): boolean {
    return this.#marks.get(path) === 'always' || this.#isBelowData(path)
  }

  #isBelowData(path: string): boolean {
    return this.#hasDirectories && !isSource(path) && this.isInDataDirectory(path)
  }

  isInDataDirectory(path: string): boolean {
    for (let above = dirname(path); above !== dirname(above); above = dirname(above))
      if (this.#marks.get(above) === 'below') return true
    return false
  }

  /** The files and directories that are data now. */
  list(): readonly string[] {
    const isListed = (path: string, mark: Mark) => mark === 'below' || (this.isData(path) && !this.#isBelowData(path))
    return [...this.#marks].filter(([path, mark]) => isListed(path, mark)).map(([path]) => path)
  }

  wasEverWritten(path: string): boolean {
    return this.#marks.has(path)
  }

  mark(path: string, mark: Mark): void {
    if (this.#isBelowData(path)) return
    this.#isChanged ||= this.#marks.get(path) !== mark
    this.#hasDirectories ||= mark === 'below'
    this.#marks.set(path, mark)
  }

  /** Records that everything up to a time has been marked. */
  save(checkedAtMs: number): void {
    const root = realDirectory(this.#home.root)
    const paths = Object.fromEntries([...this.#marks].map(([path, mark]) => [relative(root, path), mark]))
    mkdirSync(this.#home.programs, { recursive: true, mode: 0o700 })
    recordFile.write(writtenRecordOf(this.#home), { checkedAtMs, paths })
    this.checkedAtMs = checkedAtMs
    this.#isChanged = false
  }
}
