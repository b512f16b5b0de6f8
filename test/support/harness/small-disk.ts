import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, mkdirSync, mkdtempSync, realpathSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TestContext } from 'vitest'
import { systemCode } from '../../../packages/errors/src/describe-error.ts'

const inodes = 4_096
const chunk = Buffer.alloc(2 ** 20)

/**
 * A real file system that a test can fill: a tmpfs in a temporary directory. Mounting it needs root. The suite `full-disk` runs in
 * a mount namespace, so that a killed test leaves no mount behind.
 */
export class SmallDisk implements Disposable {
  readonly path: string
  readonly #filler: string

  /** Skips the test if it may not mount. */
  constructor(context: Pick<TestContext, 'skip'>, sizeMiB = 32) {
    this.path = realpathSync(mkdtempSync(join(tmpdir(), 'windlass-disk-')))
    this.#filler = join(this.path, 'filler')
    const options = `size=${sizeMiB}m,nr_inodes=${inodes}`
    if (spawnSync('mount', ['-t', 'tmpfs', '-o', options, 'small-disk', this.path]).status === 0) return
    rmSync(this.path, { recursive: true })
    context.skip('needs the right to mount a tmpfs')
  }

  get freeBytes(): number {
    const { bavail, bsize } = statfsSync(this.path)
    return bavail * bsize
  }

  /** Takes all free space but `leftBytes`. A further call takes what has been freed since. */
  fill(leftBytes = 0): void {
    untilFull(() => {
      mkdirSync(this.#filler, { recursive: true })
      while (this.freeBytes > leftBytes)
        appendFileSync(join(this.#filler, 'bytes'), chunk.subarray(0, this.freeBytes - leftBytes))
    })
  }

  /** Takes all free inodes, so that no file, link or directory can be created. */
  fillInodes(): void {
    untilFull(() => {
      mkdirSync(this.#filler, { recursive: true })
      const directory = mkdtempSync(join(this.#filler, 'inodes-'))
      for (let number = 0; number < inodes; number++) writeFileSync(join(directory, String(number)), '')
    })
  }

  /** Gives back all that `fill` and `fillInodes` have taken. */
  free(): void {
    rmSync(this.#filler, { recursive: true, force: true })
  }

  [Symbol.dispose](): void {
    execFileSync('umount', ['--lazy', this.path])
    rmSync(this.path, { recursive: true })
  }
}

function untilFull(write: () => void): void {
  try {
    write()
  } catch (error) {
    if (systemCode(error) !== 'ENOSPC') throw error
  }
}
