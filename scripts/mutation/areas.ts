interface Area {
  /** Glob patterns below `packages`, without `.ts`. */
  readonly sources: readonly string[]
  /** Glob patterns of the closest tests, without `.test.ts`. A mutant is not active in a process that a test starts. */
  readonly tests: readonly string[]
}

/** Mutation testing covers the code whose failure costs money. */
export const areas: Readonly<Record<string, Area>> = {
  rollback: {
    sources: ['rollout/src/records/rollback-destination', 'rollout/src/intent/release/{fallback,restorable}-release'],
    tests: [
      'rollout/src/{records/history,records/rollback-*,verdict/broken-releases}',
      'rollout/src/intent/release/{adopted-database,deploy-*,fallback-*,lost-history,remove-release,restorable-*,roll-out}',
    ],
  },
  consensus: {
    sources: [
      'chain/src/consensus/clique/{engine,header-fields,snapshot}',
      'chain/src/consensus/proof-of-work/{engine,seal}',
    ],
    tests: ['chain/src/consensus/{clique,proof-of-work}/!(geth)', 'chain/src/ledger/{import-block,reorganise}'],
  },
  guards: {
    sources: [
      'facts/src/judge/{quorum,shared-keys,voting-power}',
      'rollout/src/safety/keys/{key-in-use,signs-elsewhere,start-check}',
      'local/src/supervisor/guards/{last-votes,vote-guard}',
    ],
    tests: [
      'facts/src/judge/*',
      'rollout/src/safety/{rules,keys/*}',
      'rollout/src/gates/{earlier-nodes,quorum}',
      'rollout/src/intent/{plan-restart,plan-stop,release/foreign-network.simulation}',
      'local/src/supervisor/guards/*',
    ],
  },
  deletion: {
    sources: [
      'data/src/own-files',
      'local/src/{releases/prune-releases,target/home/delete-volumes,backups/copies/copies}',
      'rollout/src/records/release-backups',
      'cluster/src/change/remove/delete-exactly',
      'chain/src/ledger/state/state-pruner',
    ],
    tests: [
      'data/src/own-files',
      'local/src/{releases,target/home,backups/copies}/*',
      'rollout/src/records/release-backups*',
      'cluster/src/change/remove/*',
      'chain/src/ledger/state/state-pruner',
    ],
  },
  'test-pods': {
    sources: [
      'rollout/src/{plan/resource/test-pod-rules,verdict/early-checks/test-first,verdict/early-checks/test-pod}',
      'cluster/src/{observe/cluster-test-pods,pods/test-pod}',
    ],
    tests: [
      'rollout/src/{plan/resource/test-pod-rules,verdict/early-checks/test-pod.simulation}',
      'cluster/src/{observe/cluster-test-pods,pods/test-pod}',
    ],
  },
  holds: {
    sources: [
      'rollout/src/{intent/release/settle-holds,plan/resource/rollout-hold,verdict/early-checks/first-replica}',
      'cluster/src/{change/probation,pods/held-rollout}',
    ],
    tests: [
      'rollout/src/{intent/release/settle-holds,plan/resource/rollout-hold}',
      'rollout/src/verdict/early-checks/{catch-up,early-checks,first-replica,test-pod.simulation}',
      'cluster/src/{change/probation,pods/held-rollout}',
    ],
  },
  wallets: {
    sources: [
      'detect/src/analyse/habits/{daily-limits,exchange-rates,outflows,payers,spending,unpaged-outflows,unusual-outflow,waiting-days}',
      'detect/src/analyse/losses/{add-arrivals,allowances,arrivals,hidden-links,net-transfers,own-*s,pour,proceeds}',
    ],
    tests: [
      'detect/src/analyse/habits/{daily-limits,limit-properties,unusual-outflow}',
      'detect/src/analyse/losses/{arrivals,own-*,treasury-properties}',
    ],
  },
}
