/* `npm test` leaves out these files, which take more than about eight seconds of CPU time each, or wait for minutes. */

/** Glob patterns of the simulations of the deployer, without `.test.ts`. */
export const simulationTests = [
  'packages/rollout/src/change/change',
  'packages/rollout/src/check/{keys/signs-elsewhere,simulation}',
  'packages/rollout/src/intent/{move-data,restore-clients}',
  'packages/rollout/src/intent/release/{bad-versions,foreign-network}',
  'packages/rollout/src/traffic/{canary,judge-traffic}',
  'packages/rollout/src/watch/watch',
]

/** Glob patterns of the other slow tests, without `.test.ts`. */
export const slowTests = [
  'packages/chain/src/{hostile-client,main,node}',
  'packages/detect/src/{start-detector,evaluate/evaluate-attacks}',
  'packages/local/src/{target/local-target,replica-failures,supervisor-crash}',
  'test/command-{beside,monitors,outputs}',
  'test/detector-{delivery,provider-faults,safe}',
  'test/{ethereum,libraries,programs-continue,programs-keep-data,rollback-builds,rollout}',
  'test/{missing-programs,scheduled-jobs,settings-have-effect,validator-switch}',
]
