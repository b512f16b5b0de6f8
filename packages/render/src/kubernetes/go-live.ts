import type { IExternalSecret } from '@kubernetes-models/external-secrets/external-secrets.io/v1'
import { keepsData } from '@windlass/interfaces/keeps-data'
import type { Backup } from '@windlass/stack/backup'
import { backupsIn } from '@windlass/stack/backups'
import type { Component } from '@windlass/stack/component'
import { rulesOf } from '@windlass/stack/namespace-rules'
import { secretsOf } from '@windlass/stack/references'
import { nodeKeyNames } from '@windlass/stack/replicas'
import type { Stack } from '@windlass/stack/stack'
import { claimsInWords } from '@windlass/target/claim'
import type { GoLiveCheck, GoLiveFact } from '@windlass/target/go-live-check'
import { objectClaims } from '@windlass/target/object-claims'
import type { Resource } from '@windlass/target/resource'
import type { IRole } from 'kubernetes-models/rbac.authorization.k8s.io/v1'
import { objectNameOf } from '../object/context.ts'
import { resourceId } from '../object/object.ts'
import { portsOf } from '../object/ports.ts'
import { serviceOf } from '../object/service-names.ts'
import { withWatcher } from '../object/with-watcher.ts'
import { metricsEndpoint } from './monitoring/service-monitors.ts'
import { type OwnPods, podsOf } from './network/edge.ts'
import { edgesOf, runsPods } from './network/edges.ts'
import { renderKubernetes } from './render-kubernetes.ts'

/** Days a certificate must still be valid, to leave time for its renewal. */
const minCertificateDays = 14

/**
 * The checks that a stack must pass before it takes real traffic: it runs and answers, it is monitored and its alerts
 * are delivered, its backups can be restored, it bears its load, and nothing has more rights or connections than the
 * description grants.
 */
export function goLiveChecks(stack: Stack): readonly GoLiveCheck[] {
  const { resources, workloads } = renderKubernetes({ stack })
  const named = Object.entries(stack.components).toSorted(([one], [other]) => (one < other ? -1 : 1))
  return [
    ...workloads.map(({ component, resource, replicas }) =>
      check(component, `every replica of ${component} is ready`, { kind: 'replicas-ready', resource, replicas }),
    ),
    ...named.flatMap(([name, component]) => [
      ...answering(stack, name, component),
      ...watched(stack, name, component),
      ...notifying(name, component),
      ...backedUp({ tier: stack.tier, resources }, name, component),
      ...wayIn(name, component),
      ...secrets(resources, name, component),
      ...(component.kind === 'watcher'
        ? watcherRights(resources, objectNameOf(stack, name), name)
        : rights(stack, name, component)),
    ]),
    ...connections(stack),
    ...missingSafeguards(stack, resources),
  ]
}

/** Lists what a production stack lacks altogether. No other check would mention it. */
function missingSafeguards({ name, tier, components }: Stack, resources: readonly Resource[]): readonly GoLiveCheck[] {
  if (tier !== 'production') return []
  const all = Object.values(components)
  const hasObject = (...kinds: string[]) => resources.some(({ id }) => kinds.some((kind) => id.includes(`${kind}/`)))
  const hasReceiver = all.some(
    (one) => one.kind === 'watcher' || (one.kind === 'monitoring' && Object.values(one.alerts).some(Boolean)),
  )
  const safeguards = [
    ['monitoring', all.some(({ kind }) => kind === 'monitoring') || hasObject('ServiceMonitor', 'PodMonitor')],
    ['alerts', hasReceiver || hasObject('AlertmanagerConfig')],
    ['network-policies', hasObject('NetworkPolicy')],
  ] as const
  return safeguards.flatMap(([safeguard, isPresent]) =>
    isPresent
      ? []
      : check(name, `${name} needs no ${safeguard.replace('-', ' ')}`, { kind: 'safeguard-waived', safeguard }),
  )
}

function check(component: string, title: string, fact: GoLiveFact): GoLiveCheck {
  const { kind, ...subject } = fact
  const details = Object.values(subject).filter((value) => typeof value === 'string' || typeof value === 'number')
  return { id: [kind, component, ...details].join('/'), title, component, ...fact }
}

function answering(stack: Stack, name: string, component: Component): readonly GoLiveCheck[] {
  const path = 'healthPath' in component ? component.healthPath : undefined
  return portsOf(component)
    .filter(({ callers }) => callers.includes('clients'))
    .map((port, index) => {
      const service = serviceOf(stack, name, port.name)
      return check(name, `${service.name} answers on port ${service.port}`, {
        kind: 'service-answers',
        service: service.name,
        port: service.port,
        path: index === 0 ? path : undefined,
      })
    })
}

function watched(stack: Stack, name: string, component: Component): readonly GoLiveCheck[] {
  if (component.kind === 'monitoring') {
    const receivers = Object.entries(component.alerts).flatMap(([receiver, settings]) =>
      settings === undefined ? [] : [receiver],
    )
    return receivers.map((receiver) =>
      check(name, `a test alert reaches ${receiver}`, { kind: 'alert-delivered', receiver }),
    )
  }
  const isMonitored = Object.values(stack.components).some(({ kind }) => kind === 'monitoring')
  const endpoint = metricsEndpoint(component)
  if (!isMonitored || endpoint === undefined) return []
  const service = serviceOf(stack, name, endpoint.port).name
  return [check(name, `the metrics of ${name} are scraped`, { kind: 'metrics-read', service, ...endpoint })]
}

function notifying(name: string, component: Component): readonly GoLiveCheck[] {
  if (component.kind !== 'watcher' || component.notify.length === 0) return []
  return [check(name, `a test message reaches every receiver of ${name}`, { kind: 'watcher-delivers' })]
}

function backedUp(
  { tier, resources }: Pick<Stack, 'tier'> & { readonly resources: readonly Resource[] },
  name: string,
  component: Component,
): readonly GoLiveCheck[] {
  const backups = backupsIn(component)
  const checks = backups.flatMap(({ part = name, backup }) => backupChecks(part, backup))
  if (tier === 'test') return checks
  const waived = (subject: string, what: string) => check(subject, `${what} may be lost`, { kind: 'backup-waived' })
  if (component.kind !== 'manifests' && component.kind !== 'chart')
    return backups.length === 0 && keepsData(component) ? [waived(name, `the data of ${name}`)] : checks
  const unsaved = (component.objects ?? []).flatMap((object) => {
    const { name: workload } = object.metadata
    const resource = resources.find(({ id }) => id === resourceId(object))
    const saved = backups.find(({ part }) => part === workload && object.kind === 'StatefulSet')?.backup
    const isSaved = (claim: string) =>
      saved && claim.replace(/-\d+(\/.*)?$/, '').endsWith(`${saved.volume ?? ''}-${workload}`)
    const claims = (resource ? objectClaims(resource, true) : [])
      .flatMap(({ data }) => data)
      .filter((claim) => !isSaved(claim.name))
    return claims.length > 0 ? waived(workload, `the data of ${workload} in ${claimsInWords(claims)}`) : []
  })
  return [...checks, ...unsaved]
}

function backupChecks(name: string, backup: Backup): readonly GoLiveCheck[] {
  const { recoveryPointHours: maxAgeHours, recoveryTimeMinutes: maxMinutes } = backup
  return [
    check(name, `the last backup of ${name} is at most ${maxAgeHours} hours old`, {
      kind: 'backup-recent',
      maxAgeHours,
    }),
    check(name, `a backup of ${name} was restored within ${maxMinutes} minutes`, {
      kind: 'restore-drilled',
      maxMinutes,
    }),
    ...('copies' in backup && backup.copies
      ? [check(name, `the password of the copies of ${name} is kept outside the cluster`, { kind: 'password-kept' })]
      : []),
  ]
}

function wayIn(name: string, component: Component): readonly GoLiveCheck[] {
  if (component.kind !== 'ingress') return []
  const { host, tls, rateLimitPerSecond: requestsPerSecond } = component
  return [
    check(name, `${host} handled ${requestsPerSecond} requests per second`, {
      kind: 'load-tested',
      host,
      requestsPerSecond,
      isAllowed: component.loadTest === true,
      needsLogin: component.basicAuth !== undefined,
    }),
    ...(tls === undefined
      ? []
      : [
          check(name, `the certificate of ${host} is trusted and does not expire soon`, {
            kind: 'certificate-valid',
            host,
            minDays: minCertificateDays,
          }),
        ]),
  ]
}

/** Secrets that are filled outside a deploy; the deploy checks its own. */
function secrets(resources: readonly Resource[], name: string, component: Component): readonly GoLiveCheck[] {
  const existing = secretsOf(component).flatMap(({ source, path }) => {
    if (source.from !== 'existing') return []
    const keys = component.kind === 'chain' && path[0] === 'keys' ? nodeKeyNames(component) : [source.key]
    return keys.map((key) => filled(name, source.name, key))
  })
  const fetched = resources.flatMap(({ component: owner, body }) => {
    const { kind, spec } = body as IExternalSecret
    if (owner !== name || kind !== 'ExternalSecret') return []
    return (spec?.data ?? []).map(({ secretKey }) => filled(name, String(spec?.target?.name), secretKey))
  })
  return [...existing, ...fetched]
}

function filled(name: string, secret: string, key: string): GoLiveCheck {
  return check(name, `${secret} contains a real value under ${key}`, { kind: 'secret-filled', secret, key })
}

function rights(stack: Stack, name: string, component: Component): readonly GoLiveCheck[] {
  if (!runsPods(component)) return []
  const serviceAccount = objectNameOf(stack, name)
  const granted = component.pod.rights
  const title =
    granted.length === 0
      ? `${name} has no permissions on the Kubernetes API`
      : `${name} has exactly the granted permissions on the Kubernetes API`
  return [check(name, title, { kind: 'rights-exact', serviceAccount, rights: granted })]
}

/** Its rights follow from the release. Those on named objects are not tried, and grant nothing on others. */
function watcherRights(resources: readonly Resource[], serviceAccount: string, name: string): readonly GoLiveCheck[] {
  const own = resources.filter(({ component }) => component === name)
  const { rules = [] } = (own.find(({ id }) => id.includes('/Role/'))?.body ?? {}) as IRole
  const rights = rules.flatMap(({ apiGroups = [], resources = [], verbs, resourceNames }) =>
    resourceNames ? [] : { apiGroups, resources, verbs },
  )
  const bindings = own.filter(({ id }) => id.includes('RoleBinding/')).length
  const title = `${name} may read the release, but no Secret`
  return [check(name, title, { kind: 'rights-exact', serviceAccount, rights, bindings })]
}

interface Connection {
  readonly from: string
  readonly to: string
  readonly port: number
}

/** The connections between components that the description declares. */
export function declaredConnections(stack: Stack): readonly Connection[] {
  // Not its companion pods, and not all pods of the namespace.
  const isComponent = (pods: OwnPods) =>
    Object.hasOwn(stack.components, pods.component) && podsOf(stack, pods.component).policy === pods.policy
  return edgesOf(withWatcher(stack)).flatMap(({ from, to, ports }) =>
    from.kind === 'own' && to.kind === 'own' && from.component !== to.component && isComponent(from) && isComponent(to)
      ? ports.map(({ port }) => ({ from: from.component, to: to.component, port }))
      : [],
  )
}

/** Every declared connection, and for each port one that is not declared: the same policy blocks all others. */
function connections(stack: Stack): readonly GoLiveCheck[] {
  const calls = declaredConnections(stack)
  const callers = Object.entries(stack.components).flatMap(([name, component]) => (runsPods(component) ? [name] : []))
  const refused = callers.flatMap((to) =>
    portsOf(stack.components[to] as Component).flatMap(({ port }) => {
      const isAllowed = (from: string) =>
        from === to || calls.some((call) => call.from === from && call.to === to && call.port === port)
      const stranger = callers.toSorted().find((from) => !isAllowed(from))
      return stranger === undefined ? [] : [{ from: stranger, to, port }]
    }),
  )
  const blocked = rulesOf(stack).defaultDeny ? refused : []
  const checkOf = (kind: 'connection-allowed' | 'connection-refused', can: string) => (call: Connection) =>
    check(call.to, `${call.from} ${can} connect to port ${call.port} of ${call.to}`, { kind, ...call })
  return [...calls.map(checkOf('connection-allowed', 'can')), ...blocked.map(checkOf('connection-refused', 'cannot'))]
}
