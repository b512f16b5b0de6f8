import { isCodedError } from '@windlass/errors/coded-error'
import type { Rendered } from '@windlass/target/resource'
import { readVersion } from '../../../api/capabilities.ts'
import { type Kind, KindInventory } from '../../../api/live/kind-inventory.ts'
import type { ServedKinds } from '../../../api/live/served-kinds.ts'
import { missingKinds } from '../../../rights/missing-kinds.ts'
import { foreignBounds } from '../../../rights/namespace-bounds.ts'
import { missingRights, neededRights, rightsInWords } from '../../../rights/rights.ts'
import { roleManifest } from '../../../rights/role-manifest.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'

const oldestMinor = 31
const newestMinor = 35

/** Checks that the API server answers and that its version is supported. */
export async function checkApiVersion({ scope, signal }: ClusterFacts): Promise<CheckResult> {
  const { connection } = scope
  const { major, minor, gitVersion } = await readVersion(connection, signal)
  // Some providers write `31+`.
  const number = Number.parseInt(minor, 10)
  const supported = `1.${oldestMinor} to 1.${newestMinor} are supported`
  const findings: Problem[] = []
  if (major !== '1' || number < oldestMinor)
    findings.push(fails(`${gitVersion} is too old: ${supported}.`, 'Upgrade the cluster.'))
  if (number > newestMinor) findings.push(warns(`${gitVersion} has not been tested: ${supported}.`))
  return checkOf('api', findings, `${connection.server} answers, with ${gitVersion}.`)
}

/** Checks that the namespace accepts objects, or does not exist yet. */
export async function checkNamespace(facts: ClusterFacts): Promise<CheckResult> {
  const { namespace } = facts.scope
  const live = await facts.namespace()
  if (live === undefined) return checkOf('namespace', [], `${namespace} will be created by the release.`)
  const { deletionTimestamp } = live.metadata
  if (deletionTimestamp === undefined) return checkOf('namespace', [], `${namespace} exists.`)
  const held = (live.status?.conditions ?? []).filter(({ status }) => status === 'True').map(({ message }) => message)
  const detail = [`${namespace} is being deleted since ${deletionTimestamp}`, ...held].join(': ')
  const remedy = 'Wait until it is gone, or remove what blocks its deletion.'
  return checkOf('namespace', [fails(detail, remedy)], '')
}

/** Checks that the cluster serves every kind of object in the release. */
export async function checkKinds(
  { signal }: ClusterFacts,
  rendered: Rendered,
  kinds: ServedKinds,
): Promise<CheckResult> {
  const missing = await missingKinds(rendered.resources, kinds, signal)
  const findings = missing.map(({ apiVersion, kind, provider, mayArrive }) => {
    if (mayArrive)
      return warns(`The cluster does not support ${apiVersion} ${kind} yet. An operator of the release may define it.`)
    const software = provider ?? `the CustomResourceDefinitions of ${apiVersion.split('/', 1)[0]}`
    return fails(
      `The cluster does not support ${apiVersion} ${kind}.`,
      `Install ${software}, or remove the components that need it.`,
    )
  })
  return checkOf('kinds', findings, 'The cluster supports all kinds of objects in the release.')
}

/** Checks that the user has all rights that the release needs. */
export async function checkRights(
  facts: ClusterFacts,
  {
    rendered,
    running,
    isReadOnly,
  }: {
    readonly rendered: Rendered
    readonly running?: Rendered | undefined
    readonly isReadOnly?: boolean | undefined
  },
  kinds: ServedKinds,
): Promise<CheckResult> {
  const { signal } = facts
  // A user who may not read the namespace cannot create it either; the missing rights are reported.
  const hasNamespace = (await facts.getIfAllowed(`/api/v1/namespaces/${facts.scope.namespace}`)) !== 'missing'
  const present = await presentKinds(facts)
  const foreign = await foreignBounds(facts, rendered.resources)
  const needed = await neededRights({
    rendered,
    readOnly: foreign.ids,
    running: running?.resources,
    present,
    kinds,
    hasNamespace,
    signal,
  })
  const missing = await missingRights(facts, needed)
  const findings = rightsInWords(missing, facts.scope.namespace)
    .toSorted((a, b) => Number(a.optional) - Number(b.optional))
    .map(({ words, optional }) => {
      if (optional) return warns(`This deploy can do without: ${words}.`)
      if (isReadOnly) return warns(`The account that deploys needs: ${words}.`)
      return fails(
        `Missing permissions: ${words}.`,
        'Ask an administrator to apply the manifest below, and to bind it to your account.',
      )
    })
    .concat(foreign.warnings.map((warning) => warns(warning)))
  const result = checkOf('rights', findings, `You have all ${needed.length} permissions that the release needs.`)
  return { ...result, manifest: roleManifest(facts.scope, needed, rendered.resources) }
}

/** Kinds of the running release. If the user may not read them, the missing right is reported. */
async function presentKinds({ scope, signal }: ClusterFacts): Promise<readonly Kind[]> {
  try {
    return await new KindInventory(scope).read(signal)
  } catch (error) {
    if (isCodedError(error, 'CLUSTER_FORBIDDEN')) return []
    throw error
  }
}
