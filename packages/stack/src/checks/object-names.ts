import { ownPorts } from '../components/custom-chain.ts'
import type { Draft } from '../draft.ts'
import { nameLimit } from '../name-limit.ts'
import type { Path } from '../path.ts'
import { eachComponent, type Findings, type System } from './system.ts'

/** Maximum length of the name of any component's objects, so that it may become a StatefulSet. */
const longestName = nameLimit('StatefulSet')

/** Component names used for objects that belong to no component, and names of the default policies of every pod. */
const reservedNames: readonly string[] = ['namespace', 'default-deny', 'allow-dns', 'allow-mesh']

/** Suffixes that turn the name of a component into the names of its auxiliary pods and secrets. */
const suffixes = ['acme', 'backup', 'external', 'keys', 'topics'] as const

/** Reports component names that lead to invalid or duplicate names of Kubernetes objects. */
export function checkObjectNames(system: System): Findings {
  return [secondMonitoring(system), [...system.drafts].map(([name, draft]) => checkName(system, name, draft))]
}

function checkName(system: System, name: string, draft: Draft): Findings {
  const path = ['components', name]
  const objectName = `${system.stack}-${draft.formerName ?? name}`
  if (reservedNames.includes(name)) {
    const message =
      'is reserved for objects that belong to no component, such as the namespace and its default policies'
    return { path, at: 'key', message, hint: 'Choose another name.' }
  }
  const served = suffixes.map((suffix) => `-${suffix}`).find((suffix) => name.endsWith(suffix))
  const other = served === undefined ? undefined : name.slice(0, -served.length)
  if (other !== undefined && system.drafts.has(other)) {
    const message = `is reserved for auxiliary objects of \`${other}\``
    return { path, at: 'key', message, hint: 'Choose another name.' }
  }
  const hint = 'Shorten the name of the component or of the stack.'
  if (objectName.length > longestName) {
    const message = `its objects would be named \`${objectName}\`, which has ${objectName.length} characters; the maximum is ${longestName}`
    return { path, at: 'key', message, hint }
  }
  return derivedNames(objectName, draft)
    .filter(({ kind, derived }) => derived.length > nameLimit(kind))
    .map(({ kind, derived }) => ({
      path,
      at: 'key',
      message: `its ${kind} would be named \`${derived}\`, which has ${derived.length} characters; the maximum is ${nameLimit(kind)}`,
      hint,
    }))
}

/** Names of objects whose kinds have lower limits than the component's own objects. */
function derivedNames(objectName: string, draft: Draft) {
  const makesTopics = draft.kind === 'broker' && draft.form === 'brokers' && Object.keys(draft.topics ?? {}).length > 0
  return [
    ...('backup' in draft && draft.backup ? [{ kind: 'CronJob', derived: `${objectName}-backup` }] : []),
    ...(makesTopics ? [{ kind: 'Job', derived: `${objectName}-topics-${'0'.repeat(8)}` }] : []),
  ]
}

/** One monitoring component covers the whole stack: a second one would scrape, record and alert on everything twice. */
function secondMonitoring(system: System): Findings {
  const [first, ...others] = [...system.drafts].flatMap(([name, { kind }]) => (kind === 'monitoring' ? [name] : []))
  return others.map((name) => ({
    path: ['components', name],
    at: 'key',
    message: `\`${first}\` already monitors the whole stack`,
    hint: 'Merge its settings into that component, and remove this one.',
  }))
}

/** Suffixes that turn the name of a component into the names of its Services. */
const serviceSuffixes: Readonly<Partial<Record<Draft['kind'], readonly string[]>>> = {
  chain: ['-headless', '-p2p', '-rpc', '-ws', '-metrics'],
  cache: ['', '-headless', '-sentinel'],
  broker: ['', '-headless'],
  database: ['', '-headless'],
}

/** Reports Services of two components with the same name, and ports of one Service with the same number. */
export function checkServiceNames(system: System): Findings {
  const holders = new Map<string, string>()
  return [...system.drafts].map(([name, draft]) => {
    const findings = [checkFrontPort(name, draft)]
    for (const service of servicesOf(system, name, draft)) {
      const holder = holders.get(service)
      const isNamed = 'front' in draft && draft.front?.name !== undefined
      if (holder === undefined) holders.set(service, name)
      else
        findings.push({
          path: ['components', name, ...(isNamed ? ['front', 'name'] : [])],
          at: isNamed ? 'value' : 'key',
          message: `its Service would be named \`${service}\`, like one of \`${holder}\``,
          hint: 'Choose another name.',
        })
    }
    return findings
  })
}

function servicesOf(system: System, name: string, draft: Draft): readonly string[] {
  const base = `${system.stack}-${draft.formerName ?? name}`
  if ('front' in draft) return [draft.front?.name ?? base]
  const prefix = ('servicePrefix' in draft && draft.servicePrefix) || base
  return (serviceSuffixes[draft.kind] ?? []).map((suffix) => `${prefix}${suffix}`)
}

function checkFrontPort(name: string, draft: Draft): Findings {
  if (!('front' in draft)) return []
  const [, ...others] = Object.entries<number>(draft.ports ?? {})
  const same = others.find(([, port]) => port === draft.front?.port)
  if (same === undefined) return []
  return {
    path: ['components', name, 'front', 'port'],
    message: `is ${same[1]}, already used by port \`${same[0]}\` of the same Service`,
    hint: 'Choose another port.',
  }
}

/** A name or port number that must be unique within a pod. */
interface Taken {
  readonly key: string | number
  readonly path: Path
  /** Description for messages: "port `http`". */
  readonly what: string
}

/** Containers that a cache runs beside Redis: always, or only if it is replicated. */
const cachePrograms = ['sentinel', 'master-proxy', 'exporter'] as const

/**
 * Reports containers with the same name, and ports with the same number or name, within one pod: its containers share
 * one network.
 */
export const checkPodNames = eachComponent(({ draft, name }) => {
  if (!('pod' in draft) && !('ports' in draft) && draft.kind !== 'cache') return []
  const ports = portsOf(draft)
  const numbered = ports.map(({ number, ...taken }) => ({ ...taken, key: number }))
  return [
    repeated(containersOf(name, draft), 'is also the name of'),
    repeated(numbered, 'is also the number of'),
    repeated(ports, 'is also the name of'),
  ]
})

function containersOf(name: string, draft: Draft): readonly Taken[] {
  const programs = draft.kind === 'cache' ? cachePrograms : []
  return [
    ...programs.map((program) => ({ key: program, path: [], what: `the ${program} container of the cache` })),
    { key: draft.formerName ?? name, path: [], what: 'the main container' },
    ...sidecarsOf(draft).map(([sidecar]) => ({
      key: sidecar,
      path: ['pod', 'sidecars', sidecar],
      what: `the sidecar \`${sidecar}\``,
    })),
  ]
}

function portsOf(draft: Draft) {
  const own = ownPorts(draft)
  // Only a replicated cache has the proxy that listens on `master`.
  const isSingleCache = draft.kind === 'cache' && draft.replicas === 1
  const used = Object.entries(own).filter(([port]) => !isSingleCache || port !== 'master')
  const below = (parent: Path, entries: readonly [string, number][]) =>
    entries.map(([key, number]) => ({ key, number, path: [...parent, key], what: `port \`${key}\` of the same pod` }))
  const ofSidecars = sidecarsOf(draft).flatMap(([sidecar, { ports }]) =>
    below(['pod', 'sidecars', sidecar, 'ports'], Object.entries(ports)),
  )
  return [...below(['ports'], used), ...ofSidecars]
}

function sidecarsOf(draft: Draft) {
  return Object.entries(('pod' in draft ? draft.pod?.sidecars : undefined) ?? {})
}

function repeated(all: readonly Taken[], relation: string): Findings {
  return all.map(({ key, path }, index): Findings => {
    const first = all.slice(0, index).find((other) => other.key === key)
    if (first === undefined) return []
    const at = typeof key === 'number' ? 'value' : 'key'
    return { path, at, message: `\`${key}\` ${relation} ${first.what}`, hint: 'Choose another one.' }
  })
}
