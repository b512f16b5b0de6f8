import type { Draft } from '../draft.ts'
import type { StackFinding } from '../finding.ts'
import { eachComponent, type Findings, graded, type System } from './system.ts'

type IngressDraft = Extract<Draft, { kind: 'ingress' }>

/** Reports entry points that lack TLS or client limits, or expose a chain through load balancers. */
export const checkExposure = eachComponent(({ draft, system, name }) => {
  if (draft.kind === 'chain') return checkLoadBalancers(draft)
  return draft.kind === 'ingress' ? [checkTls(system, name, draft), checkLimits(system, draft)] : []
})

/** Reports routes to what strangers must not reach. */
export const checkPublicRoutes = eachComponent(({ draft, system, name }) => {
  if (draft.kind !== 'ingress') return []
  return (draft.routes ?? []).map((route, index): Findings => {
    const isToDeploy = system.isToDeploy?.(name) || system.isToDeploy?.(route.component)
    const fault = isToDeploy && draft.basicAuth === undefined ? faultOfOpenRoute(route, system) : undefined
    return fault ? { path: ['routes', index], at: 'key', ...fault } : []
  })
})

function faultOfOpenRoute(
  { component, port }: NonNullable<IngressDraft['routes']>[number],
  { drafts, target }: System,
): Pick<StackFinding, 'message' | 'hint'> | undefined {
  const callee = drafts.get(component)
  const orLogin = target === 'local' ? '' : ', or give the ingress `basicAuth`'
  if (callee?.kind === 'watcher')
    return { message: `would open the watcher \`${component}\` to everyone`, hint: 'Remove the route.' }
  if (callee?.kind === 'detector' && (callee.apiKeys ?? []).length === 0)
    return {
      message: `would let everyone read and label the alerts of \`${component}\``,
      hint: `Set its \`apiKeys\`${orLogin}.`,
    }
  if (callee?.kind === 'chain' && callee.client === 'windlass' && port !== 'rpc' && port !== 'ws')
    return {
      message: `would open the ${port} port of \`${component}\` to everyone`,
      hint: `Route only to rpc and ws${orLogin}.`,
    }
  return undefined
}

function checkTls(system: System, name: string, { tls }: IngressDraft): Findings {
  if (tls !== undefined) return []
  return {
    severity: graded(system),
    path: ['tls'],
    at: 'key',
    message: `\`${name}\` is served without TLS in ${system.environment}: traffic can be read and modified in transit`,
    hint: 'Set where the certificate comes from: {issuer: …} for cert-manager, or {secret: …}.',
  }
}

/**
 * Neither the Ingress API nor the Gateway API has rate limits: they are annotations of ingress-nginx or Middleware
 * objects of Traefik.
 */
function checkLimits({ tier }: System, { form, controller }: IngressDraft): Findings {
  const isTraefik = controller?.kind === 'traefik'
  const hasLimits = isTraefik ? controller?.middlewares : form !== 'gateway'
  if (hasLimits || tier === 'test') return []
  return {
    severity: 'warning',
    path: ['rateLimitPerSecond'],
    at: 'key',
    message: isTraefik
      ? 'needs Middleware objects, which the cluster does not support: clients are not limited'
      : 'is not supported by the Gateway API: clients are not limited',
    hint: isTraefik
      ? 'Install the CRDs of Traefik and remove `middlewares: false`.'
      : 'Add a policy of your gateway as `manifests`, use `form: ingress`, or set `controller.kind` to Traefik.',
  }
}

function checkLoadBalancers({ loadBalancers }: Extract<Draft, { kind: 'chain' }>): Findings {
  return (['rpc', 'ws'] as const)
    .filter((port) => loadBalancers?.[port])
    .map((port) => ({
      severity: 'warning',
      path: ['loadBalancers', port],
      message: `opens the ${port} port to everyone, without TLS, authentication or a limit per client`,
      hint: 'Use an ingress instead, unless this is intended.',
    }))
}

/** Reports wildcards in permissions on the Kubernetes API. */
export const checkRights = eachComponent(({ draft, system }) => {
  const rights = 'pod' in draft ? (draft.pod?.rights ?? []) : []
  return rights.flatMap((right, index) =>
    (['apiGroups', 'resources', 'verbs'] as const)
      .filter((key) => right[key].includes('*'))
      .map((key) => ({
        severity: graded(system),
        path: ['pod', 'rights', index, key],
        message: `\`*\` grants all ${words[key]}, including future ones, to anyone who compromises this process`,
        hint: 'List only those that it needs.',
      })),
  )
})

const words = { apiGroups: 'API groups', resources: 'resources', verbs: 'verbs' } as const
