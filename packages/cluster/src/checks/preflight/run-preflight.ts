import { describeError } from '@windlass/errors/describe-error'
import type { Rendered } from '@windlass/target/resource'
import { ServedKinds } from '../../api/live/served-kinds.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import type { SecretPlaces } from '../../state/secrets/resolve-secrets.ts'
import type { CheckResult, Problem } from '../check-result.ts'
import { checkApiVersion, checkKinds, checkNamespace, checkRights } from './checks/access.ts'
import { checkBackups, type KeptData } from './checks/backups.ts'
import { checkControllers } from './checks/controllers.ts'
import { checkDomains, findHost } from './checks/domains.ts'
import { checkImages } from './checks/images.ts'
import { checkMonitoring } from './checks/monitoring.ts'
import { checkNodes, type PreflightThresholds } from './checks/nodes.ts'
import { checkPodSecurity } from './checks/pod-security.ts'
import { checkQuota } from './checks/quota.ts'
import { checkRoom } from './checks/room.ts'
import { checkSecrets } from './checks/secrets.ts'
import { checkStorage } from './checks/storage.ts'
import { ClusterFacts, checkOf, type PreflightId } from './preflight-check.ts'
import type { RegistryMirror } from './registry/find-image.ts'

export interface PreflightOptions {
  readonly scope: NamespaceScope
  /** The rendered release, before its secrets are resolved. */
  readonly rendered: Rendered
  /** The release that runs, if the user may read the history. */
  readonly running?: Rendered | undefined
  /** Whether another account deploys, so that the missing permissions of this one fail nothing. */
  readonly isReadOnly?: boolean | undefined
  readonly thresholds: PreflightThresholds
  /** A test may omit domains, backups and monitoring. */
  readonly tier: 'production' | 'staging' | 'test'
  readonly keptData: readonly KeptData[]
  readonly secrets: SecretPlaces
  readonly mirrors: readonly RegistryMirror[]
  /** Images that are not looked for, because the deploy builds them if they are missing. */
  readonly built?: readonly string[]
  /** Why this machine could not build or push them. */
  readonly buildProblems?: readonly Problem[]
  /** The problems of the Secrets that come from manifests and charts. */
  readonly secretProblems?: readonly Problem[]
  readonly signal: AbortSignal
}

type Look = () => Promise<CheckResult>

/**
 * Checks whether the cluster can run a release. Changes nothing and always reports: a check that could not be made is a
 * warning, and if the API server does not answer, that is the only finding. Throws only the reason of `signal`.
 */
export async function runPreflight(options: PreflightOptions): Promise<readonly CheckResult[]> {
  const { scope, rendered, thresholds, tier, keptData, secrets, signal } = options
  const facts = new ClusterFacts(scope, signal)
  const kinds = new ServedKinds(scope.connection)
  /** An error that prevents a check is a finding too. */
  const reported = async (id: PreflightId, look: Look, state: Problem['state'] = 'warn') => {
    try {
      return await look()
    } catch (error) {
      signal.throwIfAborted()
      const { message, hint } = describeError(error)
      return checkOf(id, [{ state, detail: `Not checked: ${message}`, remedy: hint }], '')
    }
  }
  const api = await reported('api', () => checkApiVersion(facts), 'fail')
  if (api.state === 'fail') return [api]
  const unlessTest = (id: PreflightId, look: Look): readonly [PreflightId, Look] => [
    id,
    tier === 'test' ? async () => checkOf(id, [], 'Optional in tests.') : look,
  ]
  const saved = keptData.filter(({ backup }) => backup !== undefined)
  const checks: readonly (readonly [PreflightId, Look])[] = [
    ['namespace', () => checkNamespace(facts)],
    ['rights', () => checkRights(facts, options, kinds)],
    ['kinds', () => checkKinds(facts, rendered, kinds)],
    ['controllers', () => checkControllers(facts, rendered)],
    ['nodes', () => checkNodes(facts, rendered, thresholds)],
    ['room', () => checkRoom(facts, rendered)],
    ['quota', () => checkQuota(facts, rendered)],
    ['storage', () => checkStorage(facts, rendered)],
    ['pod-security', () => checkPodSecurity(facts, rendered)],
    ['images', () => checkImages(facts, rendered, options)],
    ['secrets', () => checkSecrets(facts, rendered, secrets, options.secretProblems)],
    unlessTest('domains', () => checkDomains(rendered, (host) => findHost(host, signal))),
    tier === 'test' && saved.length > 0
      ? ['backups', () => checkBackups(facts, saved)]
      : unlessTest('backups', () => checkBackups(facts, keptData)),
    unlessTest('monitoring', () => checkMonitoring(facts, rendered)),
  ]
  return [api, ...(await Promise.all(checks.map(([id, look]) => reported(id, look))))]
}
