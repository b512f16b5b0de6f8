import { followersKeepUp } from '../replicas/follower-gate.ts'
import { routesWork } from '../requests/route-gate.ts'
import { backupsStillWork } from './backup-check.ts'
import { balancersRespond } from './balancer-check.ts'
import { clientsGetNoMoreErrors } from './client-errors.ts'
import { keysVoteOnce } from './duplicate-votes.ts'
import type { FinalCheck } from './final-check.ts'
import { rewiredServicesWork } from './rewired-services.ts'
import { scheduledImagesExist } from './scheduled-images.ts'
import {
  changedServicesReachPods,
  changesAreInUse,
  externalNodesWork,
  newReplicasWereObserved,
  oldReplicasStoppedInTime,
  replicasPassProbes,
  rollbackIsComplete,
  unchangedReplicasStayedUp,
} from './state-checks.ts'

/** Every final check, in the order in which they finish. Those that may wait come before those that read the final state. */
export const finalChecks: readonly FinalCheck[] = [
  scheduledImagesExist,
  followersKeepUp,
  routesWork,
  clientsGetNoMoreErrors,
  keysVoteOnce,
  rewiredServicesWork,
  balancersRespond,
  backupsStillWork,
  newReplicasWereObserved,
  oldReplicasStoppedInTime,
  replicasPassProbes,
  externalNodesWork,
  changedServicesReachPods,
  unchangedReplicasStayedUp,
  changesAreInUse,
  rollbackIsComplete,
]
