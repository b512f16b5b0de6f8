import { createHash, scrypt } from 'node:crypto'
import { promisify } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { secretNamesOf } from '@windlass/target/object-traits'
import { ignoreDamage } from '@windlass/target/record-definition'
import type { RecordStore } from '@windlass/target/record-store'
import type { FoundSecretKey, SecretQuery } from '@windlass/target/release-queries'
import type { Rendered, Resource } from '@windlass/target/resource'
import { z } from 'zod'
import { metadataOnly, patchObject } from '../../api/live/collection.ts'
import { parseResourceId, resourceIdOf } from '../../api/live/live-object.ts'
import { type NamespaceScope, stackLabel, stackSelector } from '../../api/ownership.ts'
import { type SecretsApi, secretsApi } from '../secrets-api.ts'
import { readSecret, valuesOf } from './read-secret.ts'
import {
  isGenerated,
  originInWords,
  parseNamedSecret,
  type ResolvedSecret,
  refuseProblems,
  resolveSecrets,
  type SecretData,
  type SecretPlaces,
  secretNameAnnotation,
  sourcedSecrets,
} from './resolve-secrets.ts'

/** Label that replaces the stack's: an unused Secret, kept for a rollback to a release that references it. */
export const keptLabel = 'windlass.dev/kept-for'
/** Field manager of the data of Secrets, so that applying the other fields does not remove the data. */
const dataManager = 'windlass-secret-data'

export interface SecretOptions {
  readonly places: SecretPlaces
  readonly missing: 'refuse' | 'keep'
  /** A plan needs no value, not even that of a new Secret. */
  readonly isPlanned?: boolean | undefined
  /** If this is given, all other components keep the values that they have. */
  readonly changing?: readonly string[] | undefined
  readonly signal: AbortSignal
}

/** Writes secret values to the cluster, and keeps them there as long as a release in the history references them. */
export class SecretKeeper {
  readonly #scope: NamespaceScope
  readonly #secrets: SecretsApi
  /** By the name of the Secret that holds them, or will hold them. */
  readonly #resolved = new Map<string, ResolvedSecret>()

  constructor(scope: NamespaceScope) {
    this.#scope = scope
    this.#secrets = secretsApi(scope)
  }

  /**
   * Resolves the values of a release's secrets and names its Secrets after them. Plan and record the result.
   *
   * With `missing: 'keep'`, a Secret whose values are not found here remains the one in use, if there is one. Otherwise
   * throws `CLUSTER_SECRET_UNRESOLVED`.
   */
  async prepare(rendered: Rendered, options: SecretOptions): Promise<Rendered> {
    const { places, missing, isPlanned, changing, signal } = options
    const secrets = sourcedSecrets(rendered.resources)
    if (secrets.length === 0) return rendered
    const generated = secrets.filter(isGenerated).map(({ name }) => name)
    const mayKeep = (name: string) => missing === 'keep' || generated.includes(name)
    const inUse = secrets.some(({ name }) => mayKeep(name)) ? await this.#running(signal) : []
    const running = new Map([...inUse].filter(([name]) => mayKeep(name)))
    // A generated value is never replaced.
    const read = secrets.filter(
      ({ name, resource }) =>
        !running.has(name) || (!generated.includes(name) && changing?.includes(resource.component) !== false),
    )
    const { resolved, problems } = await resolveSecrets(read, places)
    const isExcused = (secret: string) => running.has(secret) || (missing === 'keep' && isPlanned)
    refuseProblems(problems.filter(({ secret }) => !isExcused(secret)))
    const names = new Map(running)
    await Promise.all(
      resolved.map(async ({ secret, data }) => {
        const name = `${secret.name}-${await secretDigest(`${this.#scope.namespace}/${secret.name}`, data)}`
        this.#resolved.set(name, { secret, data })
        names.set(secret.name, name)
      }),
    )
    return withNamedSecrets(rendered, names)
  }

  /**
   * Returns an earlier Secret with the values of a later one. Keys that only the earlier one has keep their values. Throws
   * `CLUSTER_SECRET_GONE`.
   */
  async withValuesOf(later: Resource, earlier: Resource, signal: AbortSignal): Promise<Resource> {
    const [old, next] = [parseNamedSecret(earlier.body), parseNamedSecret(later.body)]
    if (old === undefined || next === undefined || old.name === next.name) return earlier
    const [keys = [], laterKeys = []] = [secretNamesOf(earlier.body), secretNamesOf(later.body)]
    const [before, after] = await Promise.all([this.#read(old.name, signal), this.#read(next.name, signal)])
    if (before === undefined || after === undefined) {
      if (after !== undefined && keys.every((key) => laterKeys.includes(key))) return later
      throw gone(before ? next.name : old.name)
    }
    const shared = Object.entries(after).filter(([key]) => keys.includes(key) && laterKeys.includes(key))
    const data = { ...before, ...Object.fromEntries(shared) }
    const name = `${old.baseName}-${await secretDigest(`${this.#scope.namespace}/${old.baseName}`, data)}`
    if (name === old.name) return earlier
    const id = resourceIdOf({ apiVersion: 'v1', kind: 'Secret', name })
    const body = withName(earlier.body, id)
    const resource = { ...earlier, id, body, digest: digestOf(earlier, id, new Set()) }
    this.#resolved.set(name, { secret: { resource, name: old.baseName, origins: {}, literals: {} }, data })
    return resource
  }

  async #read(name: string, signal: AbortSignal): Promise<SecretData | undefined> {
    const data = (await readSecret(this.#scope, name, signal))?.data
    return data && Object.fromEntries(Object.entries(data).map(([key, value]) => [key, Buffer.from(value, 'base64')]))
  }

  /** The current or future data of a Secret, if its values were resolved here. */
  dataOf(name: string): SecretData | undefined {
    return this.#resolved.get(name)?.data
  }

  /** Reads a value of the Secret in use, by the name that it was rendered with. */
  async runningValue(name: string, key: string, signal: AbortSignal): Promise<string | undefined> {
    const running = (await this.#running(signal)).get(name)
    return running && valuesOf(await readSecret(this.#scope, running, signal))[key]
  }

  /** Finds the matching values among those that were resolved here, and compares them with the Secrets in use. */
  async findKeys({ resources, matches, signal }: SecretQuery): Promise<readonly FoundSecretKey[]> {
    const found: FoundSecretKey[] = []
    for (const { body, component } of resources) {
      const { secret, data } = this.#resolved.get(parseNamedSecret(body)?.name ?? '') ?? {}
      if (secret === undefined) continue
      for (const [key, origin] of Object.entries(secret.origins)) {
        const value = Buffer.from(data?.[key] ?? []).toString()
        if (!matches(value)) continue
        const isLive = (await this.runningValue(secret.name, key, signal)) === value
        found.push({ holder: component, key, source: originInWords(origin), isLive })
      }
    }
    return found
  }

  /** Writes the data of a Secret before its other fields are applied. Throws `CLUSTER_SECRET_GONE`. */
  async write({ body }: Resource, signal: AbortSignal): Promise<void> {
    const secret = parseNamedSecret(body)
    if (secret === undefined) return
    const { name } = secret
    const found = await this.#secrets.get(name, signal)
    if (found?.metadata.labels?.[keptLabel] !== undefined)
      await this.#label(name, { [keptLabel]: null, [stackLabel]: this.#scope.stack }, signal)
    if (found !== undefined) return
    const data = this.dataOf(name)
    if (data === undefined) throw gone(name)
    const encoded = Object.entries(data).map(([key, value]) => [key, Buffer.from(value).toString('base64')])
    const content = {
      apiVersion: 'v1',
      kind: 'Secret',
      // With the label, the Secret can be found even if the process is killed before the other fields are applied.
      metadata: {
        name,
        labels: { [stackLabel]: this.#scope.stack },
        annotations: { [secretNameAnnotation]: secret.baseName },
      },
      type: secret.type,
      immutable: true,
      data: Object.fromEntries(encoded),
    }
    await this.#secrets.create(content, signal, dataManager)
  }

  /** Keeps a Secret instead of deleting it. Returns `false` if the object is not a Secret to keep. */
  async keep(id: string, signal: AbortSignal): Promise<boolean> {
    const { apiVersion, kind, name } = parseResourceId(id)
    if (apiVersion !== 'v1' || kind !== 'Secret') return false
    const found = await this.#secrets.get(name, signal)
    if (found?.metadata.annotations?.[secretNameAnnotation] === undefined) return false
    await this.#label(name, { [keptLabel]: this.#scope.stack, [stackLabel]: null }, signal)
    return true
  }

  /** Deletes the kept Secrets that no record references any more. */
  async discard(records: Pick<RecordStore, 'list' | 'read'>, signal: AbortSignal): Promise<void> {
    const objects = await this.#secrets.list(`${keptLabel}=${this.#scope.stack}`, signal)
    if (objects.length === 0) return
    const names = await records.list({ prefix: '', signal })
    const values = await Promise.all(names.map((name) => records.read({ name, signal }))).catch(ignoreDamage)
    // A damaged record may reference any of them.
    if (values === undefined) return
    const history = JSON.stringify(values)
    const unnamed = objects
      .map(({ metadata }) => metadata.name)
      .filter((name) => !history.includes(JSON.stringify(name)))
    await this.#secrets.remove(unnamed, signal)
  }

  /** Names of the Secrets in use, by their names in the description's objects. */
  async #running(signal: AbortSignal): Promise<Map<string, string>> {
    return new Map(
      (await this.#secrets.list(stackSelector(this.#scope), signal))
        .toSorted((a, b) => (a.metadata.creationTimestamp < b.metadata.creationTimestamp ? -1 : 1))
        .flatMap(({ metadata }) => {
          const baseName = metadata.annotations?.[secretNameAnnotation]
          return baseName === undefined ? [] : [[baseName, metadata.name] as const]
        }),
    )
  }

  async #label(name: string, labels: Readonly<Record<string, string | null>>, signal: AbortSignal): Promise<void> {
    const options = { accept: metadataOnly, answers: [404], signal }
    await patchObject(this.#scope.connection, this.#secrets.pathOf(name), { metadata: { labels } }, options)
  }
}

function gone(name: string): CodedError {
  return new CodedError('CLUSTER_SECRET_GONE', `The Secret ${name} of an earlier release no longer exists.`, {
    hint: 'Deploy the stack file again, which reads the values from their sources.',
    details: { secret: name },
  })
}

const derive = promisify<Buffer, string, number, Buffer>(scrypt)

/**
 * A short digest of a Secret's content. It differs for other values, and for the same values in another Secret.
 *
 * It becomes part of a name that everyone who may list pods can see. Weak passwords must not be guessable from it:
 * scrypt makes each guess as expensive as a login.
 */
export async function secretDigest(name: string, data: SecretData): Promise<string> {
  const hash = createHash('sha256')
  for (const [key, value] of Object.entries(data).toSorted(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(`${key.length}:${key}${value.length}:`).update(value)
  return (await derive(hash.digest(), `windlass secret ${name}`, 5)).toString('hex')
}

/**
 * Names the Secrets of a release after their content and updates every reference to them, so that a changed value leads
 * to a new Secret and changes the pods. The result does not contain the values themselves.
 *
 * `names` has the new name of each Secret whose values are resolved at deploy time; all others keep their names. Pure.
 */
export function withNamedSecrets(rendered: Rendered, names: ReadonlyMap<string, string>): Rendered {
  const secrets = sourcedSecrets(rendered.resources).filter(({ name }) => names.has(name))
  const ids = new Map([
    ...secrets.map(({ resource, name }): [string, string] => [
      resource.id,
      resourceIdOf({ apiVersion: 'v1', kind: 'Secret', name: names.get(name) ?? name }),
    ]),
    ...rendered.resources.flatMap((resource) => renamedJob(resource, names)),
  ])
  const secretIds = new Set(secrets.map(({ resource }) => resource.id))
  const resources = rendered.resources.map((resource): Resource => {
    const id = ids.get(resource.id) ?? resource.id
    const needs = resource.needs.map((need) => ids.get(need) ?? need)
    const used = new Set<string>()
    const body = secretIds.has(resource.id)
      ? namedSecret(resource.body, names)
      : withName(renamed(resource.body, { key: '', parent: '', names, used }), ids.get(resource.id))
    const unchanged = used.size === 0 && !ids.has(resource.id)
    return unchanged ? { ...resource, needs } : { ...resource, id, needs, body, digest: digestOf(resource, id, used) }
  })
  const workloads = rendered.workloads.map((workload) => ({
    ...workload,
    resource: ids.get(workload.resource) ?? workload.resource,
  }))
  return { resources, workloads }
}

/** A Job cannot be changed: if it reads another value, it becomes a new Job. */
function renamedJob(resource: Resource, names: ReadonlyMap<string, string>): readonly [string, string][] {
  const { apiVersion, kind, name } = parseResourceId(resource.id)
  if (`${apiVersion}/${kind}` !== 'batch/v1/Job') return []
  const used = new Set<string>()
  renamed(resource.body, { key: '', parent: '', names, used })
  if (used.size === 0) return []
  const hash = digestOf(resource, '', used).slice(0, 8)
  return [[resource.id, resourceIdOf({ apiVersion, kind, name: `${name.replace(contentHash, '')}-${hash}` })]]
}

/** Content hash at the end of a Job name that Windlass created. */
const contentHash = /-[0-9a-f]{8}$/

const namedSchema = z.looseObject({ metadata: z.looseObject({ name: z.string() }) })

function withName(body: unknown, id: string | undefined): unknown {
  if (id === undefined) return body
  const object = namedSchema.parse(body)
  return { ...object, metadata: { ...object.metadata, name: parseResourceId(id).name } }
}

const secretSchema = z.looseObject({
  metadata: z.looseObject({ name: z.string(), annotations: z.record(z.string(), z.string()) }),
})

/** A Secret without its values. It is immutable: other values need another Secret. */
function namedSecret(body: unknown, names: ReadonlyMap<string, string>): unknown {
  const { metadata, stringData: _, ...secret } = secretSchema.parse(body)
  const name = names.get(metadata.name) ?? metadata.name
  const annotations = { ...metadata.annotations, [secretNameAnnotation]: metadata.name }
  return { ...secret, metadata: { ...metadata, name, annotations }, immutable: true }
}

/** The digest of a resource together with the inserted names, which the original digest does not cover. */
function digestOf({ digest }: Resource, id: string, used: ReadonlySet<string>): string {
  return createHash('sha256')
    .update([digest, id, ...[...used].toSorted()].join('\n'))
    .digest('hex')
}

interface Position {
  readonly key: string
  readonly parent: string
  readonly names: ReadonlyMap<string, string>
  /** Names that were inserted. */
  readonly used: Set<string>
}

function renamed(value: unknown, position: Position): unknown {
  const { key, names, used } = position
  if (typeof value === 'string') {
    const name = isReference(position) ? names.get(value) : undefined
    if (name === undefined) return value
    used.add(name)
    return name
  }
  // The items of a list count as being at the position of the list.
  if (Array.isArray(value)) return value.map((item) => renamed(item, position))
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([field, inner]) => [field, renamed(inner, { ...position, key: field, parent: key })]),
  )
}

/** Fields whose value is the name of a Secret. */
const nameFields: ReadonlySet<string> = new Set(['secretName', 'secret', 'nginx.ingress.kubernetes.io/auth-secret'])
/** Fields whose `name` is the name of a Secret. */
const referenceFields: ReadonlySet<string> = new Set(['secret', 'secretRef', 'secretKeyRef', 'imagePullSecrets'])

function isReference({ key, parent }: Position): boolean {
  return nameFields.has(key) || (key === 'name' && referenceFields.has(parent))
}
