import { existsSync, statSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { runProgram } from '@windlass/local/run-program'
import { type ChartObject, chartObjectsIn } from '@windlass/render/chart-objects'
import { podTemplateOf } from '@windlass/render/object/demand'
import type { KubernetesObject } from '@windlass/render/object/object'
import { namespaceOfObject, sourceObjects } from '@windlass/render/source-objects'
import { isDatabaseImage } from '@windlass/stack/database-images'
import { recogniseNode } from '@windlass/stack/known-nodes'
import { parseKubernetesYaml } from '@windlass/stack/kubernetes-yaml'
import { valueAt } from '@windlass/stack/path'
import { invalidStack } from '@windlass/stack/problem'
import { Document, isMap, visit } from 'yaml'
import { z } from 'zod'
import { usageError } from '../command.ts'
import { migrationHints } from '../compose/migration-hints.ts'
import { readManifestFiles } from '../load/manifest-files.ts'
import { usualCapabilities } from '../load/render-charts.ts'
import { lastVoteRemark } from './last-vote.ts'

/** A description for files that exist already. */
export interface DescribedSource {
  readonly text: string
  /** Says what was found, and what the user has to look at. */
  readonly remarks: readonly string[]
}

export interface SourceChoice {
  /** Absolute paths of manifests and kustomize trees, or of charts. */
  readonly paths: readonly string[]
  /** Folder of the stack file. */
  readonly directory: string
  readonly namespace?: string | undefined
  /**
   * For a single chart, `release` is the name of the Helm release, and `values` are the absolute paths of its values files.
   */
  readonly release?: string | undefined
  readonly values: readonly string[]
  /** Helm's `--set` arguments. They may be secret, and are not written to the description. */
  readonly setArguments?: readonly string[]
  readonly signal: AbortSignal
}

/** Describes manifests, kustomize trees or charts, with the nodes in them. Throws `STACK_INVALID` if they are unreadable. */
export async function describeSource(choice: SourceChoice): Promise<DescribedSource> {
  const { paths, directory, setArguments = [], signal } = choice
  const near = (path: string) => relative(directory, path) || '.'
  const charts = paths.flatMap((path) => chartAt(path) ?? [])
  const isChart = charts.length > 0
  checkChartChoice(choice, charts)
  const place = await currentPlace(signal)
  const forCharts = { ...choice, namespace: choice.namespace ?? place.namespace }
  const sources = isChart
    ? await Promise.all(charts.map((chart) => chartOf(chart, forCharts, near)))
    : [await manifestsOf(choice, near)]
  const objects = sources.flatMap((source): readonly ChartObject[] => source.objects)
  const named = [
    ...Map.groupBy(
      objects.flatMap((object) => namespaceOfObject(object) ?? []),
      String,
    ),
  ]
    .toSorted(([, one], [, other]) => other.length - one.length)
    .map(([namespace]) => namespace)
  const declared = objects.find(({ kind }) => kind === 'Namespace')?.metadata.name
  const namespace = choice.namespace ?? named[0] ?? declared ?? place.namespace
  const parts = sources.map((source) => ({ ...source, name: nameOf(source.name), ...chainsIn(source.objects) }))
  const twin = parts.find(({ name }, index) => parts.findIndex((one) => one.name === name) < index)
  if (twin) throw usageError(`Two of these charts are named ${twin.name}.`, 'Name one, and add the other to the file.')
  const remarks = parts.flatMap((part) => part.remarks)
  const isNamedBySource = namespace === 'default' || charts.length === 1
  const stack = {
    name: isNamedBySource ? parts[0]?.name : nameOf(namespace),
    components: Object.fromEntries(
      parts.map(({ name, component, chains }) => [
        name,
        Object.keys(chains).length === 0 ? component : { ...component, chains },
      ]),
    ),
    environments: {
      production: {
        target: { kubernetes: { context: place.context, namespace } },
        rules: { podSecurity: 'unchanged', defaultDeny: false, quota: false, limits: false },
      },
    },
  }
  const reached = Object.fromEntries(parts.map((part) => [part.name, routedServicesIn(part.objects)]))
  const others = named.filter((other) => other !== namespace)
  return {
    text: `# yaml-language-server: $schema=windlass.schema.json\n${yamlOf(stack, reached)}`,
    remarks: [
      `Found ${objects.length} objects. Check the context (${place.context}) and the namespace (${namespace}).`,
      ...(isChart
        ? [`Check that \`releaseName\` and \`valuesFiles\` are those of \`helm list\` and \`helm get values\`.`]
        : []),
      ...(setArguments.length > 0
        ? ['The values of --set are not in the file. Pass them to `check`, `plan` and `deploy` too.']
        : []),
      ...(remarks.length > 0
        ? remarks
        : ['No image of a known node was found. Name the StatefulSets of nodes under `chains`.']),
      ...migrationHints(databaseClientsIn(objects)),
      ...(others.length === 0
        ? []
        : [`An environment has one namespace: leave out the files for ${others.join(', ')}.`]),
    ],
  }
}

function chartAt(path: string): string | undefined {
  const folder = basename(path) === 'Chart.yaml' ? dirname(path) : path
  return folder.endsWith('.tgz') || existsSync(join(folder, 'Chart.yaml')) ? folder : undefined
}

function checkChartChoice(
  { paths, release, values, setArguments = [] }: SourceChoice,
  charts: readonly string[],
): void {
  if (charts.length === 0 && setArguments.length > 0)
    throw usageError('--set and --set-string are for a chart, and these files are none.', 'Leave them out.')
  if (charts.length > 0 && charts.length < paths.length)
    throw usageError(
      'Charts cannot be combined with other files.',
      'Name the charts alone, and add a component of the kind `manifests` to the file.',
    )
  if (charts.length > 1 && (release !== undefined || values.length > 0))
    throw usageError(
      '--release and --values do not say which of these charts they are for.',
      'Leave them out, and set `releaseName` and `valuesFiles` of each component in the file.',
    )
}

type Near = (path: string) => string

async function manifestsOf({ paths, signal }: SourceChoice, near: Near) {
  const files = await readManifestFiles(paths, signal)
  const { objects, problems } = sourceObjects(files.documents, undefined)
  // `check` reports the problems of single objects.
  if (files.problems.length > 0 || objects.length === 0) throw invalidStack([...files.problems, ...problems])
  const [first = ''] = paths
  const isFolder = statSync(first).isDirectory()
  const name =
    isFolder || paths.length > 1 || /^kustomization/i.test(basename(first))
      ? 'manifests'
      : basename(first).replace(/\.\w+$/, '')
  const component = { kind: 'manifests', path: paths.length === 1 ? near(first) : paths.map(near) }
  return { name, component, objects: objects.map(({ value }) => value) }
}

async function chartOf(chart: string, choice: SourceChoice & { readonly namespace: string }, near: Near) {
  const { values, setArguments = [], namespace, signal } = choice
  const helm = (...args: readonly string[]) =>
    runProgram({ program: 'helm', args, purpose: 'read the chart', input: '', signal })
  const name = choice.release ?? String(valueAt(parseKubernetesYaml(await helm('show', 'chart', chart)), [0, 'name']))
  const text = await helm(
    'template',
    name,
    chart,
    '--namespace',
    namespace,
    '--kube-version',
    usualCapabilities.version,
    ...values.flatMap((file) => ['-f', file]),
    ...setArguments,
  )
  const path = near(resolve(chart))
  const component = {
    kind: 'chart',
    chart: path.startsWith('../../') ? path : `./${path === '.' ? '' : path}`,
    releaseName: name,
    valuesFiles: values.map(near),
  }
  return { name, component, objects: chartObjectsIn(text).objects }
}

/** Returns where kubectl would apply the files, or placeholders if there is no kubectl or kubeconfig. */
async function currentPlace(signal: AbortSignal): Promise<{ readonly context: string; readonly namespace: string }> {
  const args = ['config', 'view', '--minify', '--output', 'jsonpath={.current-context}{"\\n"}{..namespace}']
  const text = await runProgram({ program: 'kubectl', args, purpose: 'name its context', input: '', signal }).catch(
    () => {
      signal.throwIfAborted()
      return ''
    },
  )
  const [context, namespace] = text.split('\n')
  return { context: context || 'production', namespace: namespace || 'default' }
}

/** The entries of `chains` for the StatefulSets with known images. */
function chainsIn(objects: readonly ChartObject[]) {
  const found = objects.flatMap((object) => {
    const containers = podTemplateOf(object as KubernetesObject)?.spec?.containers ?? []
    const known = containers.flatMap(({ image = '', ports = [] }) => {
      const node = recogniseNode(image)
      const port =
        ports.find(({ containerPort }) => node?.ports.includes(containerPort)) ??
        ports.find(({ name = '' }) => /^(http|json|http-json)?-?rpc$|^http(-api)?$/.test(name))
      return node ? [{ object, name: object.metadata.name, image, node, port: port?.name ?? port?.containerPort }] : []
    })
    return ['StatefulSet', 'Deployment'].includes(object.kind) ? known : []
  })
  const sets = found.filter(({ object }) => object.kind === 'StatefulSet')
  const nodes = sets.filter(({ node }) => node.role === 'node')
  const beacons = sets.filter(
    ({ node, port, name }) => node.role === 'beacon' && port && !nodes.some((one) => one.name === name),
  )
  const replicasOf = (object: ChartObject | undefined) => valueAt(object, ['spec', 'replicas'])
  const chains: Record<string, object> = {}
  const remarks: string[] = []
  for (const { object, name, image, node, port } of found) {
    if (node.role !== 'node') continue
    if (object.kind !== 'StatefulSet') {
      remarks.push(`${name} runs ${image} in a Deployment; only a StatefulSet gets the gates of a chain.`)
      continue
    }
    const [only] = node.facts === 'evm' && nodes.length === 1 && beacons.length === 1 ? beacons : []
    const isPair = only !== undefined && replicasOf(only.object) === replicasOf(object)
    chains[name] = {
      facts: node.facts,
      port: port ?? node.ports[0],
      quorum: node.follows ? 'none' : undefined,
      // The guard would restart the pods, which an adoption must not do.
      lastVote: node.facts === 'cometbft' ? false : undefined,
      beacon: isPair ? { statefulSet: only.name, port: only.port } : undefined,
    }
    const quorum = node.follows ? ', and `quorum` if these nodes make the blocks' : ''
    remarks.push(`${name} runs ${image}, and gets the gates of a chain. Set its \`blockSeconds\`${quorum}.`)
    if (node.facts === 'cometbft') remarks.push(lastVoteRemark(name, false))
  }
  return { chains, remarks }
}

/** Objects do not say what they need, so every Deployment beside a database may be its client. */
function databaseClientsIn(objects: readonly ChartObject[]): readonly string[] {
  const isDatabase = (object: ChartObject) =>
    podTemplateOf(object as KubernetesObject)?.spec?.containers?.some(({ image = '' }) => isDatabaseImage(image))
  if (!objects.some(isDatabase)) return []
  return objects
    .filter((object) => object.kind === 'Deployment' && !isDatabase(object))
    .map(({ metadata }) => metadata.name)
}

/** A valid name of a stack or a component. */
function nameOf(text: string): string {
  const words = text.toLowerCase().replaceAll(/[^a-z0-9]+/g, '-')
  return (
    words
      .replace(/^[^a-z]+/, '')
      .slice(0, 40)
      .replace(/-$/, '') || 'stack'
  )
}

/**
 * Writes a stack as YAML, in which the settings of a chain and of the environment take one line each. A component
 * ends with a commented check for each of its services that clients reach.
 */
export function yamlOf(stack: object, reachedServices: Readonly<Record<string, readonly string[]>>): string {
  const document = new Document(stack)
  visit(document, {
    Pair(_, { key, value }, path) {
      const parent = String(valueAt(path.at(-2), ['key']))
      if (parent === 'chains' || ['target', 'rules'].includes(String(key)))
        Object.assign(value as object, { flow: true })
      const services = (parent === 'components' && reachedServices[String(key)]) || []
      if (isMap(value) && services.length > 0) value.comment = commentedChecks(services)
    },
  })
  return document.toString({ lineWidth: 0 })
}

function commentedChecks(services: readonly string[]): string {
  const lines = [...new Set(services)].map((service) => `   ${service}: [{ get: /PATH }]`)
  return [' checks: # requests that every release must answer', ...lines].join('\n')
}

const backendSchema = z.object({ service: z.object({ name: z.string() }).nullish() })
const ingressSchema = z.object({
  kind: z.literal('Ingress'),
  spec: z.object({
    defaultBackend: backendSchema.nullish(),
    rules: z
      .array(z.object({ http: z.object({ paths: z.array(z.object({ backend: backendSchema })) }).nullish() }))
      .nullish(),
  }),
})
const httpRouteSchema = z.object({
  kind: z.literal('HTTPRoute'),
  spec: z.object({ rules: z.array(z.object({ backendRefs: z.array(z.object({ name: z.string() })).nullish() })) }),
})

/** Names the Services among these objects that one of their Ingresses or HTTPRoutes leads to. */
function routedServicesIn(objects: readonly { kind: string; metadata: { name: string } }[]): readonly string[] {
  const routed = objects.flatMap(backendsOf)
  return objects.flatMap(({ kind, metadata: { name } }) => (kind === 'Service' && routed.includes(name) ? name : []))
}

function backendsOf(object: unknown): readonly (string | undefined)[] {
  const { rules, defaultBackend } = ingressSchema.safeParse(object).data?.spec ?? {}
  const paths = (rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  const references = httpRouteSchema.safeParse(object).data?.spec.rules.flatMap(({ backendRefs }) => backendRefs ?? [])
  return [
    defaultBackend?.service?.name,
    ...paths.map(({ backend }) => backend.service?.name),
    ...(references ?? []).map(({ name }) => name),
  ]
}
