import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

interface Pass {
  /** The end of the run, in ISO 8601 and UTC. */
  readonly at: string
  /** Ends with `-dirty` if files had uncommitted changes, and is missing outside a Git checkout. */
  readonly commit?: string | undefined
  readonly seed: number
}

/** The last pass of each suite, by its name. */
export type Passes = Readonly<Record<string, Pass>>

const committedFile = join(import.meta.dirname, 'passes.json')

/** Reads the last pass of each suite. */
export function readPasses(file = committedFile): Passes {
  return JSON.parse(readFileSync(file, 'utf8'))
}

/** Replaces the last pass of a suite. The file stays sorted by name, so that Git can merge the passes of several checkouts. */
export function recordPass(name: string, pass: Pass, file = committedFile): void {
  const entries = Object.entries({ ...readPasses(file), [name]: pass }).toSorted(([a], [b]) => a.localeCompare(b, 'en'))
  writeFileSync(file, `${JSON.stringify(Object.fromEntries(entries), undefined, 2)}\n`)
}
