import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import type { SecretSource } from '@windlass/stack/secret'
import { componentsIn } from '@windlass/stack/stored-stack'
import { secretVersionOf } from '@windlass/target/holders-of'
import { secretEntriesOf } from '@windlass/target/object-claims'
import { secretNamesOf } from '@windlass/target/object-traits'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { objectId } from '@windlass/target/resource-id'
import { chainGateOf } from '../plan/chain-gate.ts'
import { usersOf } from '../plan/data/data-clients.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { lastDeployed, releaseAt } from './history.ts'
import type { Release } from './release.ts'

interface RestoredData extends TargetAccess {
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
  const { kind = '', backup } = componentsIn(running.description)[component] ?? {}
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
  const { secretEnv = {} } = componentsIn(running.description)[client.component] ?? {}
  const variables = Object.keys(secretEnv).filter((variable) => name.split(' or ').includes(secretEnv[variable] ?? ''))
  const words = `-${[name, ...variables].join('-')}-`.toLowerCase().replaceAll(/[^a-z0-9]/g, '-')
  return /database|postgres|pgpass|sql|maria|mongo|-(db|pg)-/.test(words) || words.includes(`-${component}-`)
}

function statementFor(program: string): string {
  if (/postgres/i.test(program)) return ": ALTER ROLE name PASSWORD '…'"
  if (/mongo/i.test(program)) return ": db.changeUserPassword('name', '…')"
  return /mysql|mariadb/i.test(program) ? ": ALTER USER name IDENTIFIED BY '…'" : ''
}

interface SecretVersion {
  readonly name: string
  /** A text that changes with the value, as far as a release knows that. It must not be shown. */
  readonly version: string
  /** The entry of a Secret that others write, whose value changes without a release. */
  readonly foreignEntry?: string | undefined
}

/** Lists the secrets that a resource gets in a release, including passwords in its plain variables. Pure. */
function secretVersions(release: DescribedRelease, resource: Resource): readonly SecretVersion[] {
  const set = processSetSchema.safeParse(resource.body).data
  return set ? processSecrets(set) : podSecrets(release, resource)
}

function podSecrets({ rendered, description }: DescribedRelease, resource: Resource): readonly SecretVersion[] {
  const { secrets = {}, env = {} } = componentsIn(description)[resource.component] ?? {}
  const entries = secretEntriesOf(resource).map((entry): SecretVersion => {
    const [secretName = '', key] = entry.split('/')
    const own = rendered.resources.find(({ id }) => id === objectId('Secret', secretName))
    // A release knows the version of a whole Secret, and not that of each key.
    if (own) return { name: secretNamesOf(own.body)?.join(' or ') || (key ?? entry), version: secretVersionOf(own) }
    const described = Object.entries<SecretSource>(secrets).find(([name, source]) =>
      source.from === 'existing' ? `${source.name}/${source.key}` === entry : name === key,
    )
    return { name: described?.[0] ?? entry, version: entry, foreignEntry: entry }
  })
  return [...entries, ...variableSecrets(env)]
}

function processSecrets({ secrets, environment, replicas }: ProcessSet): readonly SecretVersion[] {
  const compose = replicas[0]?.compose
  // The revision lists each changed value as `NAME/SOURCE@FINGERPRINT`.
  const parts = environment['WINDLASS_REVISION']?.split(' ') ?? []
  const described = secrets.map(({ name, source }) => {
    const fingerprint = parts.find((part) => part.startsWith(`${name}/`))?.replace(/\++$/, '')
    // The path of a file changes when the project is moved.
    return {
      name,
      version: JSON.stringify([source.from === 'file' ? source.path.split('/').at(-1) : source, fingerprint]),
    }
  })
  const mounted = (compose?.mounts ?? []).flatMap((mount) => {
    if (mount.kind === 'text' && looksSecret(mount.target)) return { name: mount.target, version: mount.text }
    // One digest covers all mounted files.
    return mount.kind === 'path' && mount.isSecret
      ? { name: `${mount.target} or another mounted file`, version: compose?.content ?? '' }
      : []
  })
  return [...described, ...variableSecrets({ ...environment, ...compose?.variables }), ...mounted]
}

function variableSecrets(variables: Readonly<Record<string, string>>): readonly SecretVersion[] {
  return Object.entries(variables).flatMap(([name, value]) => {
    const version = looksSecret(name) && !name.endsWith('_FILE') ? value : value.match(passwordOfAddress)?.join()
    return version === undefined ? [] : { name, version }
  })
}
