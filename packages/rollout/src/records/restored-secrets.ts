import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { storedStack } from '@windlass/stack/stored-stack'
import type { Resource } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import { usersOf } from '../plan/data/data-clients.ts'
import type { TargetContext } from '../store/target-context.ts'
import { lastDeployed, releaseAt } from './history.ts'
import type { Release } from './release.ts'
import { secretVersions } from './secret-versions.ts'

interface RestoredData extends Pick<TargetContext, 'target' | 'signal'> {
  readonly component: string
  readonly resource: string
  /** The time at which the component had this data. */
  readonly dataMs: number
}

interface Comparison extends RestoredData {
  readonly running: Release
  /** The release that wrote the data. */
  readonly writer: Release
}

interface RestoredSecrets {
  readonly unverified: readonly Unverified[]
  /** These also name the changed secrets of clients that do not look like a login. */
  readonly warnings: readonly string[]
}

const unchanged: RestoredSecrets = { unverified: [], warnings: [] }

/** These kinds read their secrets at each start, and keep none in their data. */
const configuredKinds = ['service', 'detector', 'cache', 'broker', 'validator']

/** Finds the secrets of a database and its clients that have changed since its restored data, which holds the earlier passwords. */
export async function restoredSecrets(data: RestoredData, releases: readonly Release[]): Promise<RestoredSecrets> {
  const { component, resource, dataMs } = data
  const running = lastDeployed(releases)
  // The data may be older than the history.
  const writer = releaseAt(releases, dataMs) ?? releases.find(({ status }) => status === 'deployed')
  const store = running?.rendered.resources.find(({ id }) => id === resource)
  if (!running || !store || !writer?.rendered.resources.some(({ id }) => id === resource)) return unchanged
  const { kind = '', backup } = storedStack(running.description).components[component] ?? {}
  const isChain = chainGateOf(running.rendered.workloads.find((one) => one.resource === resource))
  const isDumped = backup?.method !== 'archive' && (backup?.preset ?? backup?.dump) !== undefined
  if (isChain || (configuredKinds.includes(kind) && !isDumped)) return unchanged

  const comparison = { ...data, running, writer }
  const logins = new Set(await changedSecrets(store, comparison))
  const others = new Set<string>()
  // The pods that back up a database belong to its component.
  const clients = usersOf(running, resource).filter((one) => one.isGuest || one.component !== component)
  for (const client of clients)
    for (const name of await changedSecrets(client, comparison)) {
      const group = isLogin(name, client, comparison) ? logins : others
      if (!logins.has(name)) group.add(`${name} of ${client.component}`)
    }

  const what = `${component} gets back its passwords of release ${writer.number}, but ${[...logins].join(', ')} changed since. Log in with the earlier value, and set the present one again${statementFor(JSON.stringify(store.body))}`
  const doubt = `${[...others].join(', ')} changed since this data was written. If ${component} stores such a value, set it there again.`
  const warnings = others.size > 0 ? [doubt] : []
  if (logins.size === 0) return { unverified: [], warnings }
  return {
    unverified: [{ what, command: 'windlass verify', kind: 'restored-data', subject: component }],
    warnings: [`${what}.`, ...warnings],
  }
}

/** Names the changed secrets of a resource. One that was added counts only for the database itself. */
async function changedSecrets(resource: Resource, comparison: Comparison): Promise<readonly string[]> {
  const { running, writer } = comparison
  // A job gets another ID when its secrets change.
  const earlier = writer.rendered.resources
    .filter(({ id, component }) => id === resource.id || component === resource.component)
    .flatMap((one) => secretVersions(writer, one))
  const changed: string[] = []
  for (const { name, version, foreignEntry } of secretVersions(running, resource)) {
    const versions = earlier.flatMap((one) => (one.name === name ? one.version : []))
    if (versions.length === 0 && resource.id !== comparison.resource) continue
    if (!versions.includes(version) || (foreignEntry && (await isRewritten(foreignEntry, comparison))))
      changed.push(name)
  }
  return changed
}

/** Whether others have written a Secret since the data. One that cannot be read counts too, but must not fail the restore. */
async function isRewritten(entry: string, { target, dataMs, signal }: RestoredData): Promise<boolean> {
  const writtenAtMs = await target.volumes
    ?.secretWrittenAtMs?.(entry, signal)
    .catch(mayFail({ fallback: Number.POSITIVE_INFINITY }))
  return writtenAtMs !== undefined && writtenAtMs > dataMs
}

/** Whether the name of a client's secret, or of a variable that gets it, refers to the database. */
function isLogin(name: string, client: Resource, { running, component }: Comparison): boolean {
  const { secretEnv = {} } = storedStack(running.description).components[client.component] ?? {}
  const variables = Object.keys(secretEnv).filter((variable) => name.split(' or ').includes(secretEnv[variable] ?? ''))
  const words = `-${[name, ...variables].join('-')}-`.toLowerCase().replaceAll(/[^a-z0-9]/g, '-')
  return /database|postgres|pgpass|sql|maria|mongo|-(db|pg)-/.test(words) || words.includes(`-${component}-`)
}

function statementFor(program: string): string {
  if (/postgres/i.test(program)) return ": ALTER ROLE name PASSWORD '…'"
  if (/mongo/i.test(program)) return ": db.changeUserPassword('name', '…')"
  return /mysql|mariadb/i.test(program) ? ": ALTER USER name IDENTIFIED BY '…'" : ''
}
