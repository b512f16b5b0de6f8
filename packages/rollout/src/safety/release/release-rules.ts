import type { Plan, ReleasePurpose } from '../../plan/plan.ts'
import { type Rule, withFacts } from '../apply-rules.ts'
import { switchOutlasts } from '../keys/client-switch.ts'
import { addressRule } from './address-rule.ts'
import { backedUpDataExists, backupsCanRun } from './backup-rule.ts'
import { buildsExist, storedCodeIsIntact } from './build-rule.ts'
import { cacheModeRule, cachePasswordRule } from './cache-rules.ts'
import { gatewayRule, ingressClassRule, kindRule, permissionRule } from './cluster-rules.ts'
import { consensusRule } from './consensus-rule.ts'
import { difficultyForecast, difficultyRule } from './difficulty-rules.ts'
import { networkRule, passwordRule, recipientRule } from './ethereum-rules.ts'
import { gatesCanLogIn, referencesAgree } from './gate-rules.ts'
import { genesisRule } from './genesis-rule.ts'
import {
  haltsAreFinal,
  keepsPreparedUpgrade,
  newProgramRule,
  upgradedProgramRule,
  upgradeIsStillDue,
} from './halt-rules.ts'
import { imagesExist } from './image-rule.ts'
import { lastVoteRule } from './last-vote-rule.ts'
import { oldVersionFitsData } from './migrated-data-rule.ts'
import { renameRule, sameStackRule } from './name-rules.ts'
import { newChainHasAllForks, overwrittenVariables, signerVotesNeeded, unusedConsensus } from './own-node-rules.ts'
import { peerBalancerRule } from './peer-balancer-rule.ts'
import { placeholderRule } from './placeholder-rule.ts'
import { programsExist } from './program-rule.ts'
import type { Occasion, ReleaseFacts, ReleaseRule, StackRule } from './release-facts.ts'
import { dataFitsPrograms, restoresAreFinished } from './restore-rules.ts'
import { roleRule } from './role-rule.ts'
import { targetHasServed } from './unserved-revisions.ts'
import { upgradeGuard } from './upgrade-guard.ts'
import { userManifestRule } from './user-manifest-rule.ts'

const historyRules: readonly ReleaseRule[] = [oldVersionFitsData, upgradeGuard, upgradeIsStillDue, keepsPreparedUpgrade]

const stackRules: readonly StackRule[] = [
  sameStackRule,
  renameRule,
  networkRule,
  consensusRule,
  genesisRule,
  newChainHasAllForks,
  difficultyRule,
  difficultyForecast,
  signerVotesNeeded,
  overwrittenVariables,
  unusedConsensus,
  upgradedProgramRule,
  newProgramRule,
  lastVoteRule,
  addressRule,
  peerBalancerRule,
  recipientRule,
  passwordRule,
  cachePasswordRule,
  cacheModeRule,
  roleRule,
  userManifestRule,
  placeholderRule,
  programsExist,
]

const targetRules: readonly ReleaseRule[] = [
  buildsExist,
  storedCodeIsIntact,
  imagesExist,
  targetHasServed,
  kindRule,
  ingressClassRule,
  gatewayRule,
  permissionRule,
  gatesCanLogIn,
  referencesAgree,
  restoresAreFinished,
  backedUpDataExists,
  haltsAreFinal,
  dataFitsPrograms,
  { riskOf: ({ changeContext, plan, timeoutMs }) => switchOutlasts(changeContext, plan, timeoutMs) },
  backupsCanRun,
]

/** Returns the rules that a release must pass, in the order of their refusals. */
export function releaseRules(facts: Omit<ReleaseFacts, 'plan'>, { kind }: ReleasePurpose): readonly Rule<Plan>[] {
  const forward = facts.dueUpgrade ? 'halt' : 'deploy'
  const occasion: Occasion = kind === 'rollback' ? kind : forward
  const applies = ({ exempts }: StackRule) => !exempts?.includes(occasion)
  // A release that was recovered from the running state has no settings to check.
  const stack = facts.description
  return [
    ...withFacts(historyRules.filter(applies), facts),
    ...(stack ? withFacts(stackRules.filter(applies), { ...facts, stack }) : []),
    ...withFacts(targetRules.filter(applies), facts),
  ]
}
