import { z } from 'zod'
import { orAborted } from '../connection/exchange.ts'
import type { Connection } from '../connection.ts'
import { readIfAllowed } from './collection.ts'
import { groupOf, type ServedKind } from './served-kinds.ts'

/**
 * Status fields that the controller of a custom resource always fills: its own conditions or those of each parent or
 * ancestor; `readyToUse` for snapshots.
 */
const statusFields = ['ancestors', 'conditions', 'parents', 'readyToUse']

const definitionSchema = z.looseObject({
  status: z.looseObject({ storedVersions: z.array(z.string()).nullish() }).optional(),
  spec: z.looseObject({
    conversion: z.looseObject({ strategy: z.string() }).optional(),
    versions: z.array(
      z.looseObject({
        name: z.string(),
        served: z.boolean().optional(),
        schema: z.looseObject({ openAPIV3Schema: z.unknown() }).optional(),
      }),
    ),
  }),
})

type Definition = z.infer<typeof definitionSchema>

const fieldsSchema = z.looseObject({
  properties: z.record(z.string(), z.unknown()).default({}),
  'x-kubernetes-preserve-unknown-fields': z.boolean().default(false),
})

/** What their definitions say about custom kinds, above all which never report their state. Each is read once. */
export class SilentKinds {
  readonly #connection: Connection
  readonly #known = new Map<string, Promise<Definition | undefined>>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  /** Whether a kind has no status field for a controller to report in. `false` if the definition may not be read. */
  async has(kind: ServedKind, signal: AbortSignal): Promise<boolean> {
    const group = groupOf(kind.apiVersion)
    if (ownGroups.has(group)) return false
    if (!kind.hasStatus) return true
    const definition = await this.#definition(kind, signal)
    const version = definition?.spec.versions.find(({ name }) => `${group}/${name}` === kind.apiVersion)
    return isSilent(version?.schema?.openAPIV3Schema)
  }

  /**
   * The API version in which all objects of a kind are stored, if a webhook converts them to the version of `kind`. In
   * that version they can be listed and watched while the webhook does not answer.
   */
  async storedAs(kind: ServedKind, signal: AbortSignal): Promise<string | undefined> {
    const group = groupOf(kind.apiVersion)
    const definition = ownGroups.has(group) ? undefined : await this.#definition(kind, signal)
    if (definition?.spec.conversion?.strategy !== 'Webhook') return undefined
    const [stored, ...others] = definition.status?.storedVersions ?? []
    const isServed = definition.spec.versions.some(({ name, served }) => name === stored && served)
    const apiVersion = `${group}/${stored}`
    return isServed && others.length === 0 && apiVersion !== kind.apiVersion ? apiVersion : undefined
  }

  #definition({ plural, apiVersion }: ServedKind, signal: AbortSignal): Promise<Definition | undefined> {
    const connection = this.#connection
    const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${plural}.${groupOf(apiVersion)}`
    const known = this.#known.get(path)
    if (known !== undefined) return orAborted(known, signal)
    const reading = readIfAllowed({ connection, path, signal: connection.closed }).then((found) =>
      typeof found === 'string' ? undefined : definitionSchema.parse(found),
    )
    this.#known.set(path, reading)
    reading.catch(() => this.#known.delete(path))
    return orAborted(reading, signal)
  }
}

/**
 * Whether a schema has none of these status fields. The API server drops fields that a definition does not name,
 * unless the definition preserves unknown fields.
 */
function isSilent(schema: unknown): boolean {
  const whole = fieldsSchema.safeParse(schema).data
  if (whole === undefined || whole['x-kubernetes-preserve-unknown-fields']) return false
  const status = fieldsSchema.safeParse(whole.properties['status'] ?? {}).data
  if (status === undefined || status['x-kubernetes-preserve-unknown-fields']) return false
  return !statusFields.some((field) => field in status.properties)
}

/** API groups that are built into the API server. Any other group was installed, together with its controller. */
export const ownGroups: ReadonlySet<string> = new Set([
  '',
  'admissionregistration.k8s.io',
  'apiextensions.k8s.io',
  'apiregistration.k8s.io',
  'apps',
  'autoscaling',
  'batch',
  'certificates.k8s.io',
  'coordination.k8s.io',
  'discovery.k8s.io',
  'events.k8s.io',
  'flowcontrol.apiserver.k8s.io',
  'networking.k8s.io',
  'node.k8s.io',
  'policy',
  'rbac.authorization.k8s.io',
  'resource.k8s.io',
  'scheduling.k8s.io',
  'storage.k8s.io',
])
