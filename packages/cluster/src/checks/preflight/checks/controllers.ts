import type { Rendered } from '@windlass/target/resource'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { IIngress, IIngressClass } from 'kubernetes-models/networking.k8s.io/v1'
import { conditionOf, type Live, type LiveObject } from '../../../api/live/live-object.ts'
import type { Conditioned } from '../../../readiness/readiness-of.ts'
import { type CheckResult, fails, type Problem, warns } from '../../check-result.ts'
import { type ClusterFacts, checkOf } from '../preflight-check.ts'
import { bodiesOf } from '../rendered-pods.ts'

/** Checks for the controllers without which objects of the release have no effect. */
export async function checkControllers(facts: ClusterFacts, rendered: Rendered): Promise<CheckResult> {
  const findings = await Promise.all([
    ingressClasses(facts, rendered),
    gatewayClasses(facts, rendered),
    gatewayApi(facts, rendered),
    metricsApis(facts, rendered),
    references(facts, rendered),
  ])
  return checkOf('controllers', findings.flat(), 'The cluster has a controller for every object of the release.')
}

async function ingressClasses(facts: ClusterFacts, rendered: Rendered): Promise<readonly Problem[]> {
  const ingresses = bodiesOf<IIngress>(rendered, 'Ingress')
  if (ingresses.length === 0) return []
  const classes = await facts.ifAllowed<Live<IIngressClass>>('/apis/networking.k8s.io/v1/ingressclasses')
  if (classes === undefined) return [unseenClass('ingress class', 'list` of ingressclasses.networking.k8s.io')]
  const known = [...classes, ...bodiesOf<Live<IIngressClass>>(rendered, 'IngressClass')]
  const problems = ingresses.flatMap((ingress) => classProblem(ingress, known) ?? [])
  return [...new Map(problems.map((problem) => [problem.detail, problem])).values()]
}

/** GKE's own controller reads only the annotation, and has no IngressClass. */
const classesWithoutObject = ['gce', 'gce-internal']

/** Some controllers serve an annotated Ingress, or one without any class, although no IngressClass says so. */
function classProblem({ metadata, spec }: IIngress, classes: readonly LiveObject[]): Problem | undefined {
  const remedy = 'Install an ingress controller, or use the class of the existing one.'
  const name = spec?.ingressClassName ?? metadata?.annotations?.['kubernetes.io/ingress.class']
  const isDefault = (one: LiveObject) =>
    one.metadata.annotations?.['ingressclass.kubernetes.io/is-default-class'] === 'true'
  if (name === undefined)
    return classes.some(isDefault) ? undefined : warns('The cluster has no default ingress class.', remedy)
  if (classes.some((one) => one.metadata.name === name)) return undefined
  const detail = `The cluster has no ingress class ${name}.`
  if (spec?.ingressClassName !== undefined) return fails(detail, remedy)
  return classesWithoutObject.includes(name) ? undefined : warns(detail, remedy)
}

function unseenClass(what: string, right: string): Problem {
  return warns(`Cannot check whether the ${what} exists.`, `Grant \`${right}.`)
}

interface Gateway {
  readonly spec: { readonly gatewayClassName: string }
}

async function gatewayClasses(facts: ClusterFacts, rendered: Rendered): Promise<readonly Problem[]> {
  const gateways = rendered.resources.filter(({ id }) => id.startsWith('gateway.networking.k8s.io/'))
  const names = new Set(bodiesOf<Gateway>({ resources: gateways }, 'Gateway').map(({ spec }) => spec.gatewayClassName))
  const looks = [...names].map(async (name): Promise<readonly Problem[]> => {
    const found = await facts.getIfAllowed<Conditioned>(`/apis/gateway.networking.k8s.io/v1/gatewayclasses/${name}`)
    if (found === 'forbidden')
      return [unseenClass(`gateway class ${name}`, 'get` of gatewayclasses.gateway.networking.k8s.io')]
    if (typeof found !== 'string' && conditionOf(found, 'Accepted')?.status === 'True') return []
    const detail =
      found === 'missing'
        ? `The cluster has no gateway class ${name}.`
        : `No controller has accepted the gateway class ${name}.`
    return [fails(detail, 'Install a controller for the Gateway API, or use the class of the existing one.')]
  })
  return (await Promise.all(looks)).flat()
}

interface HttpRoute {
  readonly spec?: { readonly rules?: readonly { readonly filters?: readonly { readonly type: string }[] }[] }
}

const prefix = 'gateway.networking.k8s.io'
/** Minor version of the Gateway API since which each channel has the CORS filter. */
const corsSince = { experimental: 3, standard: 5 } as const

/** Checks that the Gateway API of the cluster has the filters that routes of the release use. */
async function gatewayApi(facts: ClusterFacts, rendered: Rendered): Promise<readonly Problem[]> {
  const usesCors = bodiesOf<HttpRoute>(rendered, 'HTTPRoute').some(({ spec }) =>
    spec?.rules?.some(({ filters = [] }) => filters.some(({ type }) => type === 'CORS')),
  )
  if (!usesCors) return []
  const definition = await facts.getIfAllowed(
    `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/httproutes.${prefix}`,
  )
  if (definition === 'missing') return []
  if (definition === 'forbidden') {
    const detail = 'Cannot read the version of the Gateway API; routes of the release use its CORS filter.'
    return [warns(detail, 'Grant `get` of customresourcedefinitions.')]
  }
  const { annotations = {} } = definition.metadata
  const version = annotations[`${prefix}/bundle-version`] ?? 'of an unknown version'
  const channel = annotations[`${prefix}/channel`] ?? 'standard'
  const [, major = '0', minor = '0'] = /^v?(\d+)\.(\d+)/.exec(version) ?? []
  const since = channel === 'experimental' ? corsSince.experimental : corsSince.standard
  if (Number(major) > 1 || Number(minor) >= since) return []
  const detail = `The Gateway API of the cluster (${version}, channel ${channel}) has no CORS filter, which routes of the release use.`
  const remedy = `Install version 1.${corsSince.standard} or later, or the experimental channel since version 1.${corsSince.experimental}.`
  return [fails(detail, remedy)]
}

/** The APIs for each type of metric. `paths` has one for each version; one that answers is enough. */
const metricsSources = [
  {
    types: ['Resource', 'ContainerResource'],
    paths: ['/apis/metrics.k8s.io/v1beta1'],
    detail: 'The cluster has no pod metrics (metrics.k8s.io), so autoscalers do not work.',
    remedy: 'Install the metrics server.',
  },
  {
    types: ['Pods', 'Object'],
    paths: ['/apis/custom.metrics.k8s.io/v1beta2', '/apis/custom.metrics.k8s.io/v1beta1'],
    detail: 'The cluster has no custom metrics (custom.metrics.k8s.io), which autoscalers of the release need.',
    remedy: 'Install prometheus-adapter, or another server of this API.',
  },
  {
    types: ['External'],
    paths: ['/apis/external.metrics.k8s.io/v1beta1'],
    detail: 'The cluster has no external metrics (external.metrics.k8s.io), which autoscalers of the release need.',
    remedy: 'Install KEDA, prometheus-adapter, or another server of this API.',
  },
]

/** Checks the APIs from which the autoscalers of a release read their metrics. */
async function metricsApis(facts: ClusterFacts, rendered: Rendered): Promise<readonly Problem[]> {
  const types = bodiesOf<IHorizontalPodAutoscaler>(rendered, 'HorizontalPodAutoscaler').flatMap(
    ({ spec }) => spec?.metrics?.map(({ type }) => type) ?? ['Resource'],
  )
  const wanted = new Set(types.flatMap((type) => metricsSources.filter((source) => source.types.includes(type))))
  const looks = [...wanted].map(async ({ paths, detail, remedy }): Promise<readonly Problem[]> => {
    const found = await Promise.all(paths.map((path) => answers(facts, path)))
    return found.includes(true) ? [] : [warns(detail, remedy)]
  })
  return (await Promise.all(looks)).flat()
}

async function answers({ scope, signal }: ClusterFacts, path: string): Promise<boolean> {
  const { status } = await scope.connection.request({ method: 'GET', path, answers: [403, 404, 503], signal })
  // A refused request does not show whether the API is served, so it is not reported as missing.
  return status < 400 || status === 403
}

/** An object that the release depends on and that is not part of it. */
interface Reference {
  readonly apiVersion: string
  readonly kind: 'SecretStore' | 'ClusterSecretStore' | 'Issuer' | 'ClusterIssuer'
  readonly name: string
}

interface Named {
  readonly kind?: Reference['kind']
  readonly name: string
}

interface StoredEntry {
  readonly sourceRef?: { readonly storeRef?: Named }
}

/** The fields by which objects refer to secret stores and certificate issuers. */
interface Referring {
  readonly apiVersion: string
  readonly kind?: string
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> }
  readonly spec?: {
    readonly secretStoreRef?: Named
    readonly data?: readonly StoredEntry[]
    readonly dataFrom?: readonly StoredEntry[]
    readonly issuerRef?: Named
  }
}

const issuing = 'cert-manager.io/v1'

function referencesOf(body: unknown): readonly Reference[] {
  const { apiVersion, kind: referring, metadata, spec = {} } = body as Referring
  if (referring === 'ExternalSecret') {
    // Entries may name a store of their own.
    const entries = [...(spec.data ?? []), ...(spec.dataFrom ?? [])].map(({ sourceRef }) => sourceRef?.storeRef)
    const stores = [spec.secretStoreRef, ...entries].filter((store) => store !== undefined)
    return stores.map(({ kind = 'SecretStore', name }) => ({ apiVersion, kind, name }))
  }
  if (referring === 'Certificate' && spec.issuerRef !== undefined)
    return [{ apiVersion: issuing, kind: spec.issuerRef.kind ?? 'Issuer', name: spec.issuerRef.name }]
  if (referring !== 'Ingress' && referring !== 'Gateway') return []
  const { 'cert-manager.io/issuer': own, 'cert-manager.io/cluster-issuer': shared } = metadata?.annotations ?? {}
  return [
    ...(own === undefined ? [] : [{ apiVersion: issuing, kind: 'Issuer', name: own } as const]),
    ...(shared === undefined ? [] : [{ apiVersion: issuing, kind: 'ClusterIssuer', name: shared } as const]),
  ]
}

/** Checks that the secret stores and certificate issuers named by a release exist and are ready. */
async function references(facts: ClusterFacts, { resources }: Rendered): Promise<readonly Problem[]> {
  const own = new Set(resources.map(({ id }) => id))
  const named = resources.flatMap(({ body }) => referencesOf(body))
  const wanted = new Map(
    named.map((reference) => [`${reference.apiVersion}/${reference.kind}/${reference.name}`, reference]),
  )
  const looks = [...wanted].filter(([id]) => !own.has(id)).map(([, reference]) => look(facts, reference))
  return (await Promise.all(looks)).flat()
}

async function look(facts: ClusterFacts, { apiVersion, kind, name }: Reference): Promise<readonly Problem[]> {
  const namespacePath = kind.startsWith('Cluster') ? '' : `/namespaces/${facts.scope.namespace}`
  const found = await facts.getIfAllowed<Conditioned>(
    `/apis/${apiVersion}${namespacePath}/${kind.toLowerCase()}s/${name}`,
  )
  if (found === 'missing') {
    const remedy = `Create it, or use an existing one: \`kubectl get ${kind.toLowerCase()}s\`.`
    return [fails(`The cluster has no ${kind} ${name}, which the release needs.`, remedy)]
  }
  if (found === 'forbidden') {
    const detail = `Cannot check whether the ${kind} ${name} exists.`
    return [warns(detail, `Grant \`get\` of ${kind.toLowerCase()}s.`)]
  }
  const ready = conditionOf(found, 'Ready')
  if (ready === undefined || ready.status === 'True') return []
  const remedy = `Check it with \`kubectl describe ${kind.toLowerCase()} ${name}\`.`
  return [fails(`The ${kind} ${name} is not ready: ${ready.message ?? 'no reason is given'}`, remedy)]
}
