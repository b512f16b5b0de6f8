import { readFileSync } from 'node:fs'
import { join } from 'node:path'

interface Pass {
  /** The end of the run, in ISO 8601 and UTC. */
  readonly at: string
  /** The Git tree of the files that were tested. */
  readonly tree: string
  /** Missing if the tree had uncommitted changes. */
  readonly commit?: string | undefined
  /** The version of Windlass at that commit. */
  readonly version?: string | undefined
  readonly seed: number
  readonly seconds: number
  /** The CPU time of the suite's processes, without the cluster and the servers. Missing if it could not be measured. */
  readonly cpuSeconds?: number | undefined
}

/** The last pass of each suite, by its name. */
export type Passes = Readonly<Record<string, Pass>>

const committedFile = join(import.meta.dirname, 'passes.json')

/** Reads the last pass of each suite. */
export function readPasses(file = committedFile): Passes {
  return JSON.parse(readFileSync(file, 'utf8'))
}
