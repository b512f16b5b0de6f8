import type { Consent } from '@windlass/rollout/consent'
import type { Command } from 'commander'

/** The flags are spelled out here, so that commands such as `check` need not load the rollout package. */
export const consentOptions: Readonly<Record<Consent, readonly [flag: string, description: string]>> = {
  'double-signing': ['--accept-double-signing', 'go on although a key may run elsewhere, or lack its last vote'],
  'start-stopped': [
    '--start-stopped',
    'start a validator that was stopped before `down`, with the safety rules of `start`',
  ],
  'quorum-loss': ['--accept-quorum-loss', 'stop nodes even if too few others remain for the quorum'],
  'missed-proposal': ['--accept-missed-proposal', 'do not wait for a block that a validator is about to propose'],
  'abandon-migration': ['--abandon-migration', 'stop a replica that may be migrating, which can ruin its data'],
  'consensus-risk': [
    '--accept-consensus-risk',
    'go on although nodes may follow other rules than the network, or lose blocks',
  ],
  'stalled-network': ['--accept-stalled-network', 'allow changes to nodes while the chain produces no blocks'],
  'reference-mismatch': ['--accept-reference-mismatch', 'allow changes to nodes that disagree with their reference'],
  conflicts: ['--force-conflicts', 'take over objects and fields that others manage'],
  placeholders: ['--accept-placeholders', 'allow secrets that look like placeholders'],
  'new-data': ['--accept-new-data', 'allow a component to start without the data that it had'],
  'migrated-data': ['--accept-migrated-data', 'roll back to a version that has failed on the migrated data'],
  'cancel-upgrade': ['--cancel-upgrade', 'cancel the prepared upgrade first'],
}

const ofRestarts: readonly Consent[] = ['double-signing', 'quorum-loss', 'abandon-migration', 'missed-proposal']
const ofReleases: readonly Consent[] = [...ofRestarts, 'start-stopped', 'consensus-risk', 'conflicts']
const ofRollbacks: readonly Consent[] = [...ofReleases, 'cancel-upgrade', 'migrated-data', 'new-data']
const ofDeploys: readonly Consent[] = [
  ...ofReleases,
  'cancel-upgrade',
  'stalled-network',
  'reference-mismatch',
  'new-data',
  'placeholders',
]

/** The consents of the rules that can refuse or delay each command. Those of `set` go to its subcommands. */
const consentsByCommand: Readonly<Record<string, readonly Consent[]>> = {
  plan: ofDeploys,
  deploy: ofDeploys,
  up: ofDeploys,
  set: ofDeploys,
  scale: ofDeploys,
  rollback: ofRollbacks,
  abort: ofRollbacks,
  failover: ofReleases,
  restart: ofRestarts,
  resync: [...ofRestarts, 'consensus-risk'],
  prune: ofRestarts,
  restore: ['double-signing', 'quorum-loss', 'abandon-migration'],
  backup: ['double-signing', 'abandon-migration', 'missed-proposal'],
  stop: ['double-signing', 'quorum-loss'],
  start: ['double-signing', 'consensus-risk'],
  drill: ['double-signing'],
}

/** Adds to each command the flags that accept the risks for which it can be refused. */
export function addConsentOptions(program: Command): void {
  for (const command of program.commands)
    for (const taker of command.name() === 'set' ? command.commands : [command])
      for (const consent of consentsByCommand[command.name()] ?? []) taker.option(...consentOptions[consent], false)
}
