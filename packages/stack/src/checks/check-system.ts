import type { StackFinding } from '../finding.ts'
import { checkAnnouncements } from './announcements.ts'
import { checkBackupCommands, checkBackups, checkSchedules } from './backups.ts'
import { checkBuilds } from './builds.ts'
import {
  checkAutoscaling,
  checkCaches,
  checkConfigSize,
  checkResources,
  checkSharedCaches,
  checkVolumes,
} from './capacity.ts'
import {
  checkChainSize,
  checkCustomChains,
  checkDevelopmentAccounts,
  checkTraffic,
  checkUpgrades,
  checkValidators,
} from './chains.ts'
import { checkImages, checkWritable } from './containers.ts'
import { checkClientVersions, checkNetworkFiles } from './ethereum.ts'
import { checkExposure, checkPublicRoutes, checkRights } from './exposure.ts'
import { checkFormerNames } from './former-names.ts'
import { checkGenesis } from './genesis.ts'
import { checkIngresses } from './ingress.ts'
import { checkOutputs } from './job-outputs.ts'
import { checkLocalForm, checkLocalPorts, checkVariableForms } from './local-form.ts'
import { checkChartValues, checkManifests } from './manifests.ts'
import { checkMonitorSources } from './monitor-sources.ts'
import { checkObjectNames, checkPodNames, checkServiceNames } from './object-names.ts'
import { checkCompose, checkOwnPrograms } from './own-programs.ts'
import { checkPostgres } from './postgres.ts'
import { checkReceivers } from './receivers.ts'
import { checkCycles, checkPortNames, checkReferences } from './references.ts'
import { checkNamedSecrets, checkPlainSecrets, checkSecrets, checkTestSecrets } from './secrets.ts'
import { checkClusterForms, checkLocalBackups, checkLocalIngress, checkRateLimits } from './server.ts'
import { checkSideBySide } from './side-by-side.ts'
import { type Check, listOf, type System } from './system.ts'
import { checkBrokers, checkConsumers, checkDailyLimits, checkDetectorRules } from './topics.ts'
import { checkWatcher } from './watcher.ts'

const everywhere: readonly Check[] = [
  checkReferences,
  checkFormerNames,
  checkCycles,
  checkPortNames,
  checkSchedules,
  checkSecrets,
  checkNamedSecrets,
  checkUpgrades,
  checkGenesis,
  checkTraffic,
  checkChainSize,
  checkCustomChains,
  checkValidators,
  checkWatcher,
  checkReceivers,
  checkPublicRoutes,
  checkMonitorSources,
  checkDetectorRules,
  checkDailyLimits,
  checkAnnouncements,
  checkVariableForms,
  checkOwnPrograms,
  checkPostgres,
  checkOutputs,
  checkCompose,
]

const onThisMachine: readonly Check[] = [
  checkLocalForm,
  checkLocalPorts,
  checkSideBySide,
  checkNetworkFiles,
  checkLocalBackups,
  checkBackupCommands,
  checkLocalIngress,
  checkRateLimits,
]

const onKubernetes: readonly Check[] = [
  checkImages,
  checkBuilds,
  checkClientVersions,
  checkResources,
  checkAutoscaling,
  checkVolumes,
  checkCaches,
  checkSharedCaches,
  checkBrokers,
  checkConsumers,
  checkBackups,
  checkClusterForms,
  checkExposure,
  checkIngresses,
  checkRights,
  checkTestSecrets,
  checkPlainSecrets,
  checkDevelopmentAccounts,
  checkObjectNames,
  checkServiceNames,
  checkPodNames,
  checkWritable,
  checkConfigSize,
  checkChartValues,
  checkManifests,
]

/** Runs every check that applies to the target, on single components and on how they fit together. */
export function checkSystem(system: System): readonly StackFinding[] {
  const targetChecks = system.target === 'local' ? onThisMachine : onKubernetes
  return [...everywhere, ...(system.target ? targetChecks : [])].flatMap((check) => listOf(check(system)))
}
