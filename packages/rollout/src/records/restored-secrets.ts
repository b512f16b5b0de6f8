import { looksSecret } from '@windlass/contract/secret-names'
import type { Unverified } from '@windlass/facts/gate-state'
import { secretIdsOf } from '@windlass/target/claim'
import { holdersOf } from '@windlass/target/holders-of'
import { secretNamesOf } from '@windlass/target/object-traits'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import { chainGateOf } from '../plan/chain-gate.ts'
import { lastDeployed, releaseAt } from './history.ts'
import type { Release } from './release.ts'

interface RestoredData {
  readonly component: string
  readonly resource: string
  /** The time at which the component had this data. */
  readonly dataMs: number
}

/** The name of a secret, and a text that changes with its value. */
type SecretVersion = readonly [name: string, version: string]

/** These kinds read their secrets at each start, and keep none in their data. */
const configuredKinds = ['service', 'detector', 'cache', 'broker', 'validator']

/** Marks restored data as unverified if secrets of its database have changed since. A database keeps its passwords in its data. */
export function unverifiedSecrets(
  { component, resource, dataMs }: RestoredData,
  releases: readonly Release[],
): readonly Unverified[] {
  const running = lastDeployed(releases)
  // The data may be older than the history.
  const writer = releaseAt(releases, dataMs) ?? releases.find(({ status }) => status === 'deployed')
  if (running === undefined || !writer?.rendered.resources.some(({ id }) => id === resource)) return []
  const { kind, backup } = Object(running.description).components?.[component] ?? {}
  const isChain = chainGateOf(running.rendered.workloads.find((one) => one.resource === resource))
  if (isChain || (configuredKinds.includes(kind) && !backup?.preset && !backup?.dump)) return []
  const earlier = new Map(secretVersions(writer, resource))
  const changed = secretVersions(running, resource).flatMap(([name, version]) =>
    earlier.get(name) === version ? [] : name,
  )
  if (changed.length === 0) return []
  const program = JSON.stringify(running.rendered.resources.find(({ id }) => id === resource)?.body)
  const what = `${component} gets back its passwords of release ${writer.number}, but ${changed.join(', ')} changed since. Log in with the earlier value, and set the present one again${statementFor(program)}`
  return [{ what, command: 'windlass verify', kind: 'restored-data', subject: component }]
}

function statementFor(program: string): string {
  if (/postgres/i.test(program)) return ": ALTER ROLE name PASSWORD '…'"
  if (/mongo/i.test(program)) return ": db.changeUserPassword('name', '…')"
  return /mysql|mariadb/i.test(program) ? ": ALTER USER name IDENTIFIED BY '…'" : ''
}

function secretVersions(release: Release, id: string): readonly SecretVersion[] {
  const { resources } = release.rendered
  const set = processSetSchema.safeParse(resources.find((one) => one.id === id)?.body).data
  if (set) return processSecrets(set)
  const holder = holdersOf(release).find(({ resource }) => resource === id)
  if (holder === undefined) return []
  // A release knows the version of a whole Secret, and not that of each key.
  const secrets = resources.filter((one) => secretIdsOf(holder).includes(one.id))
  return secrets.map((secret, index) => [
    secretNamesOf(secret.body)?.join(' or ') || secret.id,
    holder.storedSecrets[index] ?? '',
  ])
}

function processSecrets({ secrets, environment, replicas }: ProcessSet): readonly SecretVersion[] {
  const compose = replicas[0]?.compose
  // The revision lists each changed value as `NAME/SOURCE@FINGERPRINT`.
  const parts = environment['WINDLASS_REVISION']?.split(' ') ?? []
  const described = secrets.map(({ name, source }): SecretVersion => {
    const fingerprint = parts.find((part) => part.startsWith(`${name}/`))?.replace(/\++$/, '')
    // The path of a file changes when the project is moved.
    return [name, JSON.stringify([source.from === 'file' ? source.path.split('/').at(-1) : source, fingerprint])]
  })
  const variables = Object.entries({ ...environment, ...compose?.variables }).filter(
    ([name]) => looksSecret(name) && !name.endsWith('_FILE'),
  )
  const mounted = (compose?.mounts ?? []).flatMap((mount): SecretVersion[] => {
    if (mount.kind === 'text' && looksSecret(mount.target)) return [[mount.target, mount.text]]
    // One digest covers all mounted files.
    return mount.kind === 'path' && mount.isSecret
      ? [[`${mount.target} or another mounted file`, compose?.content ?? '']]
      : []
  })
  return [...described, ...variables, ...mounted]
}
