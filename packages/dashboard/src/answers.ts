import type { WatchReport } from '@windlass/interfaces/watcher-report'
import { z } from 'zod'
import type { BlockDetail, TransactionDetail, TransactionRow } from './chain-records.ts'
import type { DashboardState, Rollout, SectionName } from './dashboard-state.ts'
import type { NamedAddress } from './decoded-records.ts'

const releaseNumber = z.int().min(1)
const hash = z.string().regex(/^0x[0-9a-f]{64}$/i)

/** A change of the release, or a look at it, as the command of the same name makes it. */
const actionSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('rollback'), release: releaseNumber }),
  z.strictObject({ kind: z.literal('scale'), component: z.string(), replicas: z.int().min(1).max(1_000) }),
  z.strictObject({ kind: z.enum(['restart', 'stop', 'start']), name: z.string() }),
  /** Deploys the stack file that the page was started with. */
  z.strictObject({ kind: z.literal('deploy') }),
  z.strictObject({ kind: z.literal('verify') }),
  z.strictObject({ kind: z.literal('diagnose') }),
])

export type Action = z.infer<typeof actionSchema>

/** The questions that the page may ask, by name. */
export const questionSchemas = {
  /** A block number, a hash or an address; of any chain, unless one is named. */
  search: z.strictObject({ text: z.string().max(100), chain: z.string().optional() }),
  /** The latest lines of a replica, or the merged ones of a component or of all. */
  logs: z.strictObject({
    component: z.string().optional(),
    replica: z.int().min(0).optional(),
    /** Whether to read the log of the previous run, such as before a crash. */
    previous: z.boolean(),
  }),
  release: z.strictObject({ number: releaseNumber }),
  comparison: z.strictObject({ from: releaseNumber, to: releaseNumber }),
  plan: actionSchema,
  run: z.strictObject({
    action: actionSchema,
    /** Identifies the plan that was shown: another one is refused. */
    plan: z.string().optional(),
  }),
  /** About the step of a canary that the page showed: a later one is not promoted by it. */
  decide: z.strictObject({ release: releaseNumber, gate: z.string(), answer: z.enum(['promote', 'abort']) }),
  /** The events that the watcher has seen in the last hours. */
  events: z.strictObject({ hours: z.number().positive() }),
  /** The files whose edits the running release lacks. */
  edits: z.strictObject({}),
  /** The last backup of each component. */
  backups: z.strictObject({}),
  /** The last restore drill of each component. */
  drills: z.strictObject({}),
  /** Each cluster of the environment with the address of its page, then what is compared between them. */
  clusters: z.strictObject({}),
  /** How a wallet reaches the chains of this machine. */
  access: z.strictObject({}),
  label: z.strictObject({
    component: z.string(),
    hash,
    label: z.enum(['attack', 'benign']),
    note: z.string().max(1_000).optional(),
    expiresAtMs: z.int().optional(),
  }),
} as const

interface Results {
  readonly search: Found
  readonly logs: readonly string[]
  readonly release: ReleaseDetail
  readonly comparison: Comparison
  readonly plan: PlannedChange
  readonly run: unknown
  readonly decide: unknown
  readonly clusters: readonly { name: string; isGood: boolean; text: string; url?: string | undefined }[]
  readonly edits: readonly string[]
  /** A `problem` says why the time is unknown. */
  readonly backups: readonly { component: string; atMs?: number | undefined; problem?: string }[]
  readonly drills: readonly { component: string; atMs: number; isGood: boolean; text: string }[]
  /** `null` if the release has no watcher. */
  readonly events: WatchReport | null
  readonly access: readonly ChainAccess[]
  readonly label: unknown
}

export type Answers = {
  readonly [Name in keyof Results]: {
    readonly question: z.infer<(typeof questionSchemas)[Name]>
    readonly answer: Results[Name]
  }
}

/** A chain of this machine, for wallets and libraries. */
export interface ChainAccess {
  readonly component: string
  readonly rpc: string
  readonly chainId: number
  /** The phrase from which a wallet derives the accounts. */
  readonly mnemonic: string | undefined
  /** Accounts with development ether, and keys that everybody knows. */
  readonly accounts: readonly { readonly address: string; readonly privateKey: string }[]
}

export type Found =
  /** `nothing`: every node has denied it. `unknown`: not all could be asked. `invalid`: the text names nothing. */
  | { readonly kind: 'nothing' | 'unknown' | 'invalid'; readonly reason: string }
  | { readonly kind: 'block'; readonly component: string; readonly block: BlockDetail }
  | { readonly kind: 'transaction'; readonly component: string; readonly transaction: TransactionDetail }
  | { readonly kind: 'address'; readonly component: string; readonly address: AddressDetail }

export interface AddressDetail {
  readonly address: string
  readonly balanceWei: string
  readonly sentTransactions: number
  readonly isContract: boolean
  readonly contract?: NamedAddress | undefined
  /** The latest first, from the blocks `fromHeight` to `toHeight`: a node keeps no index of addresses. */
  readonly transactions: readonly TransactionRow[]
  readonly fromHeight: number
  readonly toHeight: number
}

export interface ReleaseDetail {
  readonly rollout: Rollout
  readonly plan: readonly PlannedComponent[]
  /** File → content, collected when the release failed. */
  readonly evidence: readonly { readonly name: string; readonly text: string }[]
  readonly runbook?: string | undefined
}

export interface Comparison {
  /** The changes of the description, as people wrote it. */
  readonly description: FieldDifferences
  /** The objects or processes made from it. */
  readonly resources: readonly ComponentDifference[]
}

interface FieldDifferences {
  readonly fields: readonly FieldDifference[]
  /** Number of further fields, which are left out. */
  readonly more: number
}

interface ComponentDifference extends FieldDifferences {
  readonly component: string
  readonly resource: string
  readonly change: 'added' | 'removed' | 'changed'
}

/** JSON, secrets masked. Left out on the side that has no such field. */
export interface FieldDifference {
  readonly path: string
  readonly from?: string | undefined
  readonly to?: string | undefined
}

export interface PlannedChange {
  readonly headline: string
  /** The files and settings that a rollback changes: `api: server.js`. */
  readonly summary?: readonly string[] | undefined
  /** Whether there is anything to do. */
  readonly isEmpty: boolean
  /** Why it must not run as it is. */
  readonly obstacles: readonly string[]
  readonly warnings: readonly string[]
  readonly safety: 'reversible' | 'needs-snapshot' | 'irreversible'
  readonly components: readonly PlannedComponent[]
  /** Identifies this plan. */
  readonly digest: string
  /** The same change as a command. */
  readonly command: string
}

export interface PlannedComponent {
  readonly component: string
  readonly phase: string
  readonly changes: readonly { readonly reason: string; readonly fields: readonly FieldDifference[] }[]
  readonly gates: readonly string[]
}

/** Everything that the page asks for. Each method may throw a `CodedError`, which the page shows. */
export interface DashboardSource {
  /**
   * Reads one section of the live state. Called again and again while a page is open; `signal` aborts when the last one
   * is closed, and with it everything that a reading may have begun.
   */
  readonly live: {
    readonly [Name in SectionName]: (
      signal: AbortSignal,
      /** Shows what is known already. Only given if nothing of this section is shown yet. */
      show?: (early: DashboardState[Name]) => void,
    ) => Promise<DashboardState[Name]>
  }
  readonly answers: {
    readonly [Name in keyof Answers]: (
      question: Answers[Name]['question'],
      signal: AbortSignal,
    ) => Promise<Answers[Name]['answer']>
  }
}
