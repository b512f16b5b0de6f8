/** The estimated minutes of each preparation on a new machine. preparations.sh has a function `prepare_NAME` for each. */
export const preparationMinutes = {
  addons: 3,
  ansible: 1,
  caddy: 0,
  cases: 0,
  cluster: 6,
  cometbft: 3,
  dapp: 1,
  databases: 2,
  ethereum: 3,
  geth: 0,
  installed: 1,
  kafka: 2,
  litecoin: 1,
  lodestar: 2,
  minid: 6,
  podman: 2,
  postgres: 0,
  redis: 0,
  previous: 1,
  score: 0,
  services: 1,
  templates: 0,
  tutorial: 0,
} as const

type Preparation = keyof typeof preparationMinutes

/** The tests in these folders belong to `npm test`, unless a suite names them. */
export const selfContainedFolders = 'test/{audit,cli,detector,engine,local,repository}'

/** vitest.config.ts has the timeouts, workers and setup of each project. */
export type Project =
  | 'simulations'
  | 'slow'
  | 'browser'
  | 'changes'
  | 'exhaustive'
  | 'chains'
  | 'released'
  | 'guides'
  | 'load'
  | 'conformance'
  | 'services'
  | 'cluster'
  | 'cluster-faults'

/** A suite is a group of checks outside of `npm test`, which CI runs or leaves out as a whole. */
export interface Suite {
  readonly name: string
  /** The duration on two slow cores, without preparations, until a pass is recorded. A run kills the suite at three times this. */
  readonly minutes: number
  /**
   * The suite mostly waits, in one worker, so it runs beside others that do. It needs its own ports or network, and must tolerate
   * some load. The others run alone, with several workers if they have several files.
   */
  readonly waits?: true
  /** Every run of CI includes this suite. The others run in sweeps, or by name. */
  readonly required?: true
  /** Glob patterns of the folders and files that are the subject of the suite. */
  readonly sources?: readonly string[]
  /** Glob patterns of its own test files, without `.test.ts`. `npm test` leaves these out. */
  readonly tests?: readonly string[]
  /** The Vitest project that gets those files. */
  readonly project?: Project
  /** Glob patterns of tests that belong to `npm test` or to another suite, and that this one runs in its own surroundings. */
  readonly repeats?: readonly string[]
  /** The preparations are made in this order, and each only once in a run. */
  readonly needs?: readonly Preparation[]
  /** places.sh has a function `on_PLACE` for each place. The default is `machine`. */
  readonly place?: 'cluster' | 'podman' | 'docker' | 'newest_caddy' | 'loopback' | 'own_mounts' | 'offline'
  /** The command gets the test files as arguments. The default is `npx vitest run`. */
  readonly command?: string
}

/** Returns the glob patterns of the test files of a suite. */
export function testPatterns({ tests = [], repeats = [] }: Pick<Suite, 'tests' | 'repeats'>): string[] {
  return [...tests, ...repeats].map((pattern) => `${pattern}.test.ts`)
}
