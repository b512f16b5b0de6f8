import { relative } from 'node:path'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Runs the fastest test files first, because the first failure ends the run of a mutant. */
export class FastestFirst extends BaseSequencer {
  /** Only the first run, which has no mutant, runs every test of a file. */
  readonly #firstDurationsMs = new Map<string, number | undefined>()

  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    return files.toSorted((a, b) => this.#durationMs(a) - this.#durationMs(b))
  }

  #durationMs({ project, moduleId }: TestSpecification): number {
    const key = `${project.name}:${relative(this.ctx.config.root, moduleId)}`
    const ms = this.#firstDurationsMs.get(key) ?? this.ctx.cache.getFileTestResults(key)?.duration
    this.#firstDurationsMs.set(key, ms)
    return ms ?? 0
  }
}
