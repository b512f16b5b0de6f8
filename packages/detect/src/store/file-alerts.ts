import { appendFile, readFile } from 'node:fs/promises'
import { systemCode } from '@windlass/errors/describe-error'

/** Remembers which alerts of files were queued for which webhook, because each start reads the files again. */
export class FileAlerts {
  readonly #path: string
  #keys = new Set<string>()
  readonly #unsaved = new Set<string>()

  constructor(path: string) {
    this.#path = path
  }

  async load(): Promise<void> {
    try {
      this.#keys = new Set((await readFile(this.#path, 'utf8')).split('\n'))
    } catch (error) {
      if (systemCode(error) !== 'ENOENT') throw error
    }
  }

  has(key: string): boolean {
    return this.#keys.has(key)
  }

  /** The keys that {@link save} has yet to write. */
  get unsaved(): readonly string[] {
    return [...this.#unsaved]
  }

  add(key: string): void {
    this.#keys.add(key)
    this.#unsaved.add(key)
  }

  async save(keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return
    // The line break comes first, so that a line which a crash has cut off cannot spoil the next one.
    await appendFile(this.#path, keys.map((key) => `\n${key}`).join(''))
    for (const key of keys) this.#unsaved.delete(key)
  }
}
