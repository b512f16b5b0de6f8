import type { SourceStatus, StreamStatus } from '@windlass/interfaces/stream-status'
import type { BuildAttempt } from '@windlass/target/builds'
import type { BlockSummary } from './chain-records.ts'

/**
 * The live state that the page shows, as plain JSON, by section. Texts come from logs, transactions and clusters: never
 * treat them as HTML.
 */
export interface DashboardState {
  readonly overview: Overview
  /** The newest release while it is made, and after that how it ended; `null` if there is none. */
  readonly rollout: Rollout | null
  /** `null` if no ingress has logged a response in the last hour. */
  readonly traffic: Traffic | null
  readonly chains: readonly Chain[]
  readonly detectors: readonly DetectorState[]
  /** The latest first. */
  readonly releases: readonly ReleaseRow[]
  /** Restarts, restores, drills and failovers, the latest first. */
  readonly actions: readonly ActionRow[]
  /** The last action that was started from the page; `null` if there was none. */
  readonly task: Task | null
}

export type SectionName = keyof DashboardState

export interface Overview {
  /** Where the release runs: `local (.windlass)`. */
  readonly target: string
  /** Whether the page may change the release. */
  readonly allowsChanges: boolean
  /** Name of the stack and its environment; left out if no description can be read. */
  readonly stack?: { readonly name: string; readonly environment: string } | undefined
  /** Number of the release. */
  readonly release?: number | undefined
  /** Whether a user has stopped everything, with `down` or `stop`. */
  readonly isStopped?: true | undefined
  /** The command that starts the stack, if no release runs. */
  readonly startCommand?: string | undefined
  /** Whether a release was being made when this was read. */
  readonly isChanging?: boolean | undefined
  /** A deploy that is building, is between its releases, or has ended in a build. `summary` is a clause. */
  readonly deploy?:
    | { readonly isRunning: boolean; readonly summary: string; readonly build?: Build | undefined }
    | undefined
  /** The running build and the recent unsuccessful ones, the latest first. */
  readonly builds?: readonly Build[] | undefined
  /**
   * `reading`: the components are known, but not yet what runs of them. `checking`: the replicas are known, but have not
   * been asked yet whether they work.
   */
  readonly state: 'healthy' | 'degraded' | 'unhealthy' | 'unknown' | 'reading' | 'checking'
  readonly reasons: readonly Reason[]
  /** Remarks that do not affect the state. */
  readonly notes: readonly string[]
  /** Whether a check is open now, whatever the verdict of the release was. */
  readonly hasOpenChecks?: true | undefined
  /** The checks that decide the state: volumes, pods, endpoints. */
  readonly checks: readonly { readonly name: string; readonly isGood: boolean; readonly detail: string }[]
  /** The components in the order of their phases. */
  readonly components: readonly Component[]
  /** The keys of validators, grouped by their state. */
  readonly keys?: readonly { readonly isWell: boolean; readonly text: string }[] | undefined
}

export type Build = BuildAttempt

/** The responses to real clients in each minute of the last hour, from the first that has any. */
export interface Traffic {
  /** The start of each minute. The last one is not over yet. */
  readonly timesMs: readonly number[]
  readonly routes: readonly {
    /** Its host and path. */
    readonly name: string
    readonly requests: readonly number[]
    /** The responses with a status of 500 or above. */
    readonly errors: readonly number[]
  }[]
}

export interface Reason {
  readonly state: 'degraded' | 'unhealthy' | 'unknown'
  readonly component?: string | undefined
  readonly replica?: string | undefined
  /** The problem without its log lines, which the row of the replica shows. */
  readonly reason: string
  /** Whether it only says that the last release has failed. */
  readonly isFailedRelease?: boolean | undefined
}

export interface Component {
  readonly name: string
  /** `chain`, `detector`, `service`, … as described; left out if the description is not known. */
  readonly kind?: string | undefined
  readonly phase: string
  /** Whether it has programs: access from outside, for example, consists of settings only. */
  readonly runs: boolean
  /** What `status` says of its workloads that have no replicas: `scheduled`. */
  readonly idleState?: string | undefined
  /** The names of its workloads of which no pod serves although some should. */
  readonly downWorkloads?: readonly string[] | undefined
  /** Whether more replicas would share its work. Those of a database would each have other data. */
  readonly canScale: boolean
  /** A browser reaches it at these addresses, those of the ingress first. */
  readonly links: readonly string[]
  /** The outputs of a job that are not secret, by name. */
  readonly outputs?: Readonly<Record<string, string>> | undefined
  /** The state of its worst finding, if it has any. */
  readonly problem?: Reason['state'] | undefined
  /** Wanted replicas. */
  readonly wanted: number
  readonly replicas: readonly Replica[]
}

export interface Replica {
  readonly name: string
  readonly ordinal: number
  readonly state: 'ready' | 'done' | 'stopped' | 'progressing' | 'failed' | 'unknown'
  /** Whether a finding names it. It may be ready all the same, as between two crashes. */
  readonly hasProblem?: boolean | undefined
  /** Why it is not ready, in words. */
  readonly detail?: string | undefined
  readonly sinceMs: number
  /** Left out if no stored release has its revision. */
  readonly release?: number | undefined
  readonly restarts: number
  /** How far it is behind the chain that it follows. */
  readonly lagBlocks?: number | undefined
  /** How its previous run ended. */
  readonly lastEnd?: { readonly atMs: number; readonly detail: string } | undefined
  readonly cpu?: Use | undefined
  readonly memory?: Use | undefined
  /** Port → address, as reachable from this machine. */
  readonly addresses: Readonly<Record<string, string>>
}

/** Thousandths of a CPU, or bytes. */
export interface Use {
  readonly used: number
  readonly limit?: number | undefined
}

/** A good release is only `deployed` if nothing was observed, but no risk is known either, as after a fresh start. */
export type Assurance = 'verified' | 'deployed' | 'deployed, but not verified' | 'deployed, but failed'

export interface Rollout {
  readonly release: number
  /** `deploy`, `set replicas of node to 4` */
  readonly what: string
  readonly by: string
  readonly commit?: ReleaseRow['commit']
  /** `abandoned`: its command was killed. */
  readonly state: 'running' | 'succeeded' | 'failed' | 'rolled-back' | 'abandoned'
  readonly startedAtMs: number
  readonly finishedAtMs?: number | undefined
  readonly assurance?: Assurance | undefined
  /** What clients got during the change, in one line. */
  readonly testRequests?: string | undefined
  readonly stages: readonly Stage[]
  /** A step exists while a new version gets a share of the requests, and a person may decide about it. */
  readonly step?: { readonly gate: string; readonly component: string; readonly reason: string } | undefined
  /** Why it did not end as wanted. */
  readonly failure?:
    | {
        readonly component?: string | undefined
        readonly cause: string
        /** These lines of a log show the cause. */
        readonly logLines: readonly string[]
        /** These sentences say what stays changed, and why a rollback has failed. */
        readonly consequences: readonly string[]
        readonly hint?: string | undefined
        readonly hasEvidence: boolean
        /** Steps to take, with their commands. */
        readonly steps: readonly NextStep[]
      }
    | undefined
}

export interface Stage {
  readonly name: 'release' | 'rollback'
  readonly phases: readonly Phase[]
}

export interface Phase {
  readonly name: string
  readonly state: StepState
  readonly components: readonly ComponentProgress[]
}

export interface ComponentProgress {
  readonly name: string
  readonly state: StepState
  readonly done: number
  readonly total: number
  /** Why nothing of it is being done: the components that it needs. */
  readonly waitsFor: readonly string[]
  /** The steps of the component. Large releases leave them out unless the component is being worked on or has failed. */
  readonly operations: readonly OperationProgress[]
}

export interface OperationProgress {
  readonly kind: 'apply' | 'replace-replica' | 'gate' | 'remove' | 'grow-volumes' | 'back-up'
  readonly reason: string
  readonly state: StepState
  /** The reason for the wait: a finding while it runs, before that the components that come first. */
  readonly waiting?: string | undefined
}

export type StepState = 'waiting' | 'running' | 'done' | 'failed' | 'stopped'

export interface NextStep {
  readonly what: string
  readonly command?: string
}

export interface Chain {
  readonly component: string
  /** Left out if the description is not known. */
  readonly chainId?: number | undefined
  /** The blocks of a custom chain have no known content. */
  readonly hasOnlyHashes?: true | undefined
  readonly blockTimeSeconds: number
  readonly nodes: readonly ChainNode[]
  /** The blocks that the nodes have among their latest, each once, the highest first. */
  readonly blocks: readonly BlockSummary[]
}

/** Why a replica that the release should have does not run. */
export type Absence = 'stopped' | 'missing'

export interface ChainNode {
  readonly name: string
  readonly absence?: Absence | undefined
  /** Why nothing else is known of it. */
  readonly silence?: string | undefined
  readonly height?: number
  readonly peers?: number
  readonly poolTransactions?: number | undefined
  readonly isMining?: boolean | undefined
  readonly isSyncing?: boolean
  /** Why it refused the last block that broke its rules. */
  readonly refusal?: string | undefined
  /** Hashes of its latest blocks, from its head down. */
  readonly hashes: readonly string[]
}

export interface ScoringRate {
  readonly atMs: number
  readonly transactionsPerSecond: number
}

export interface DetectorState extends Pick<StreamStatus, 'model' | 'transactionsScored' | 'limits'> {
  readonly component: string
  /** Names the replicas that could not be asked, and why. What is shown of them is from before. */
  readonly silence?: string | undefined
  readonly sources: readonly SourceStatus[]
  /** The rates of scoring, the latest last. */
  readonly rates: readonly ScoringRate[]
  readonly alertsPerDay: number
  /** At least this many alerts were raised in the last 24 hours. A detector that restarts forgets some. */
  readonly alertsToday: number
  readonly totalAlerts: number
  /** The alerts of all replicas, the latest first. Those with a label stay. */
  readonly alerts: readonly ShownAlert[]
  /** Why the alerts could not be read. */
  readonly alertsProblem?: string | undefined
}

/** What a person has said about an alert. */
export interface AlertLabel {
  readonly label: 'attack' | 'benign'
  readonly labelledAtMs: number
  readonly note?: string | undefined
  readonly author?: string | undefined
  readonly expiresAtMs?: number | undefined
}

export interface ShownAlert {
  readonly hash: string
  readonly severity: 'low' | 'medium' | 'high' | 'critical'
  readonly explanation: string
  /** The method that raised it. */
  readonly detector: string
  readonly score: number
  readonly from: string
  readonly to: string | null
  /** Decimal digits. */
  readonly valueWei: string
  readonly atMs: number
  readonly label?: AlertLabel | undefined
  readonly addresses?: readonly { readonly address: string; readonly role: string }[] | undefined
  readonly nextStep?: string | undefined
  /** Whether `hash` is that of a block, because no transaction is the known cause. */
  readonly isBlock?: boolean | undefined
  /** Name of the source that the transaction came from. */
  readonly source?: string | undefined
  /** Whether it is about stored blocks, such as the training sample. `atMs` is then the time of its block. */
  readonly isFromFile?: true | undefined
}

export interface ReleaseRow {
  readonly number: number
  readonly status: string
  /** Whether a check is known to fail on it. */
  readonly isBroken?: true | undefined
  /** Whether it has only run the jobs of a first deploy, and so has never served. */
  readonly isFirstPart?: true | undefined
  readonly what: string
  readonly commit?: { readonly hash: string; readonly subject: string; readonly hasEdits: boolean } | undefined
  /** The changes of the release: `node: image 1.4 → 1.5`. */
  readonly changes?: readonly string[]
  /** Earlier releases in which the same deploy ran its jobs. They have no row of their own. */
  readonly includes?: readonly number[]
  readonly by: string
  readonly createdAtMs: number
  readonly tookMs?: number | undefined
  readonly unverified?: readonly { readonly what: string; readonly command: string }[]
  readonly assurance?: Assurance | undefined
  /** What clients got during the change, in one line. */
  readonly testRequests?: string | undefined
  /** Why it failed, or what it has not verified. */
  readonly paragraph?: string | undefined
}

export interface ActionRow {
  readonly number: number
  /** `interrupted` also if its command was killed. */
  readonly status: 'running' | 'done' | 'failed' | 'interrupted'
  /** The command in words: `restart node-1`. */
  readonly what: string
  readonly isDrill?: boolean
  readonly by: string
  readonly createdAtMs: number
  readonly tookMs?: number | undefined
  /** Why it failed. */
  readonly paragraph?: string | undefined
  readonly steps: readonly { readonly reason: string; readonly state: StepState }[]
  /** What clients got during the change, in one line. */
  readonly testRequests?: string | undefined
}

/** A change or a check that was started from the page. */
export interface Task {
  /** The action in words: `roll back to release 3` */
  readonly what: string
  readonly startedAtMs: number
  /** The outcome of an action that has ended. */
  readonly outcome?: {
    readonly endedAtMs: number
    /** `warn`: the command has worked, but has found a problem or has left something unverified. */
    readonly news: 'good' | 'warn' | 'bad'
    /** The output of the command. Its first line is the summary. */
    readonly lines: readonly string[]
    /** Whether the other lines say what to do. Those of a change only repeat its release, with its log. */
    readonly isAdvice?: boolean
  }
}
