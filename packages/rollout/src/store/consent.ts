/** A consent is a risk that the user has accepted with a flag. Each consent lifts only the refusals that name it. */
export type Consent =
  /** A key may start although it may run elsewhere, or without its last vote. */
  | 'double-signing'
  /** A release may start a node that the user had stopped before its removal. The chain is still asked about its key. */
  | 'start-stopped'
  /** Nodes may stop although too few others remain. */
  | 'quorum-loss'
  /** A validator may be interrupted although it is about to propose a block. */
  | 'missed-proposal'
  /** A replica may stop although it may be migrating its data. */
  | 'abandon-migration'
  /** The rules of a chain may change at a height that it can reach before every node has them. */
  | 'consensus-risk'
  /** The nodes of a network that produces no blocks may be changed, in order to repair it. */
  | 'stalled-network'
  /** Nodes that disagree with their reference may be changed, in order to repair them. */
  | 'reference-mismatch'
  /** Fields that others manage may be taken over, and existing objects may be adopted. */
  | 'conflicts'
  /** A database may start on other data than it had before the release. */
  | 'new-data'
  /** A rollback may start a version that is known to fail on the migrated data. */
  | 'migrated-data'
  /** A value that looks like a placeholder may become a secret in production. */
  | 'placeholders'
  /** An upgrade that is prepared for a halt height may be dropped. */
  | 'cancel-upgrade'

export type Consents = ReadonlySet<Consent>

export const noConsents: Consents = new Set()

const flags = {
  'double-signing': { flag: '--accept-double-signing', option: 'acceptDoubleSigning' },
  'start-stopped': { flag: '--start-stopped', option: 'startStopped' },
  'quorum-loss': { flag: '--accept-quorum-loss', option: 'acceptQuorumLoss' },
  'missed-proposal': { flag: '--accept-missed-proposal', option: 'acceptMissedProposal' },
  'abandon-migration': { flag: '--abandon-migration', option: 'abandonMigration' },
  'consensus-risk': { flag: '--accept-consensus-risk', option: 'acceptConsensusRisk' },
  'stalled-network': { flag: '--accept-stalled-network', option: 'acceptStalledNetwork' },
  'reference-mismatch': { flag: '--accept-reference-mismatch', option: 'acceptReferenceMismatch' },
  conflicts: { flag: '--force-conflicts', option: 'forceConflicts' },
  'new-data': { flag: '--accept-new-data', option: 'acceptNewData' },
  'migrated-data': { flag: '--accept-migrated-data', option: 'acceptMigratedData' },
  placeholders: { flag: '--accept-placeholders', option: 'acceptPlaceholders' },
  'cancel-upgrade': { flag: '--cancel-upgrade', option: 'cancelUpgrade' },
} as const satisfies Record<Consent, { flag: string; option: string }>

/** These are the parsed options of a command that give consents. */
export type ConsentFlags = { readonly [Option in (typeof flags)[Consent]['option']]?: boolean | undefined }

/** Returns the flag that gives a consent, such as `--accept-quorum-loss`. */
export function flagOf(consent: Consent): string {
  return flags[consent].flag
}

/** Returns the options that give these consents. */
export function flagsOf(consents: Consents): ConsentFlags {
  return Object.fromEntries([...consents].map((consent) => [flags[consent].option, true]))
}

/** Returns the consents that the options of a command give. */
export function consentsOf(options: ConsentFlags): Consents {
  const all = Object.keys(flags) as Consent[]
  return new Set(all.filter((consent) => options[flags[consent].option]))
}

/** Returns the consents whose flags are among the arguments of a command. */
export function consentsAmong(words: readonly string[]): readonly Consent[] {
  return (Object.keys(flags) as Consent[]).filter((consent) => words.includes(flags[consent].flag))
}
