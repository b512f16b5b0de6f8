import { appendFile, readFile } from 'node:fs/promises'
import { systemCode } from '@windlass/errors/describe-error'

/** Remembers which alerts of files were queued for which webhook, because each start reads the files again. */
export class FileAlerts {
  readonly #path: string
  #keys = new Set<string>()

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

  async add(key: string): Promise<void> {
    // The line break comes first, so that a line which a crash has cut off cannot spoil the next one.
    await appendFile(this.#path, `\n${key}`)
    this.#keys.add(key)
  }
}
