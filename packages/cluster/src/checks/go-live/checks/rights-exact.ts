import type { GoLiveRight } from '@windlass/target/go-live-check'
import type { IRoleBinding } from 'kubernetes-models/rbac.authorization.k8s.io/v1'
import { createObject } from '../../../api/live/collection.ts'
import type { Live } from '../../../api/live/live-object.ts'
import { grants, type NeededRight, rightInWords } from '../../../rights/rights.ts'
import { confirms, fails, type Outcome, passes } from '../../check-result.ts'
import type { CheckOf, GoLiveLook } from '../go-live-check.ts'

type Review = Pick<NeededRight, 'group' | 'resource' | 'subresource' | 'verb'>

/** Rights with which a service account could take over other workloads. It must have none of them unless granted. */
const dangerous: readonly Review[] = [
  { group: '', resource: 'secrets', verb: 'get' },
  { group: '', resource: 'secrets', verb: 'list' },
  { group: '', resource: 'pods', verb: 'create' },
  { group: '', resource: 'pods', verb: 'delete' },
  { group: '', resource: 'pods', subresource: 'exec', verb: 'create' },
  { group: 'apps', resource: 'deployments', verb: 'patch' },
  { group: 'rbac.authorization.k8s.io', resource: 'rolebindings', verb: 'create' },
]

/**
 * Checks the rights of a service account with the API server: it has everything that was granted and nothing dangerous
 * beyond that, and it has no other role bindings.
 */
export async function checkServiceAccount(look: GoLiveLook, check: CheckOf<'rights-exact'>): Promise<Outcome> {
  const { serviceAccount, rights } = check
  const byHand = `Run \`kubectl auth can-i --list --as=system:serviceaccount:${look.facts.scope.namespace}:${serviceAccount}\`.`
  const granted = rights.flatMap(reviewsOf)
  const forbidden = dangerous.filter((review) => !rights.some((rule) => grants(rule, review)))
  const ask = (review: Review) => isAllowed(look, serviceAccount, review)
  const [allowed, denied] = await Promise.all([Promise.all(granted.map(ask)), Promise.all(forbidden.map(ask))])
  if ([...allowed, ...denied].includes(undefined))
    return confirms('permissions cannot be checked (needs `create` of subjectaccessreviews)', byHand)
  const lacks = granted.filter((_, index) => allowed[index] === false)
  if (lacks.length > 0) return fails(`it lacks permission to ${lacks.map(rightInWords).join(', ')}`, 'Deploy again.')
  const beyond = forbidden.filter((_, index) => denied[index] === true)
  if (beyond.length > 0)
    return fails(
      `it has permission to ${beyond.map(rightInWords).join(', ')}, which the stack does not grant`,
      'Remove the binding that grants it.',
    )
  const bindings = await boundRoles(look, serviceAccount)
  const seen = `${granted.length} permissions are granted, ${forbidden.length} dangerous ones are not`
  if (bindings === undefined) return confirms(`${seen}; other bindings cannot be listed`, byHand)
  const expected = check.bindings ?? (granted.length === 0 ? 0 : 1)
  if (bindings.length > expected)
    return fails(`it is also bound to ${bindings.join(', ')}`, 'Remove the bindings that are not part of this release.')
  return passes(`${seen}, and there are no other bindings`)
}

function reviewsOf({ apiGroups, resources, verbs }: GoLiveRight): readonly Review[] {
  return apiGroups.flatMap((group) =>
    resources.flatMap((whole) => {
      const [resource = '', subresource] = whole.split('/')
      return verbs.map((verb) => ({ group, resource, verb, subresource }))
    }),
  )
}

/** `undefined` if we may not create reviews. The API server answers a review but does not store it. */
async function isAllowed({ facts }: GoLiveLook, serviceAccount: string, review: Review): Promise<boolean | undefined> {
  const { connection, namespace } = facts.scope
  const content = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: {
      user: `system:serviceaccount:${namespace}:${serviceAccount}`,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
      resourceAttributes: { namespace, ...review },
    },
  }
  const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews'
  const { status, body } = await createObject(connection, path, content, { answers: [403], signal: facts.signal })
  if (status === 403) return undefined
  return (body as { readonly status?: { readonly allowed?: boolean } }).status?.allowed === true
}

type Binding = Live<IRoleBinding>

/** Names of the roles that are bound to a service account by name; `undefined` if we may not list the bindings. */
async function boundRoles({ facts }: GoLiveLook, serviceAccount: string): Promise<readonly string[] | undefined> {
  const { namespace } = facts.scope
  const group = '/apis/rbac.authorization.k8s.io/v1'
  const [inNamespace, inCluster] = await Promise.all([
    facts.ifAllowed<Binding>(`${group}/namespaces/${namespace}/rolebindings`),
    facts.ifAllowed<Binding>(`${group}/clusterrolebindings`),
  ])
  if (inNamespace === undefined || inCluster === undefined) return undefined
  const isOwn = ({ subjects = [] }: Binding) =>
    subjects.some(
      ({ kind, name, namespace: subjectNamespace = namespace }) =>
        kind === 'ServiceAccount' && name === serviceAccount && subjectNamespace === namespace,
    )
  return [...inNamespace, ...inCluster].filter(isOwn).map(({ roleRef }) => `${roleRef?.kind} ${roleRef?.name}`)
}
