import { randomBytes } from 'node:crypto'
import { CodedError } from '@windlass/errors/coded-error'
import { type Resource, secretSourcesAnnotation } from '@windlass/target/resource'
import { z } from 'zod'

/** Annotation of a Secret that is named after its content: its original name. */
export const secretNameAnnotation = 'windlass.dev/secret-name'

type SecretOrigin =
  | { readonly from: 'env'; readonly variable: string }
  | { readonly from: 'file'; readonly path: string }
  | { readonly from: 'generated' }

/** A rendered Secret whose values are resolved when it is deployed. */
interface SourcedSecret {
  readonly resource: Resource
  readonly name: string
  readonly origins: Readonly<Record<string, SecretOrigin>>
  /** Values that are not confidential, which the description itself contains. */
  readonly literals: Readonly<Record<string, string>>
}

const secretSchema = z.looseObject({
  apiVersion: z.literal('v1'),
  kind: z.literal('Secret'),
  metadata: z.looseObject({
    name: z.string(),
    annotations: z.looseObject({
      [secretSourcesAnnotation]: z.string(),
      [secretNameAnnotation]: z.undefined().optional(),
    }),
  }),
  stringData: z.record(z.string(), z.string()).default({}),
})

const originSchema = z.string().transform((text, { addIssue }): SecretOrigin => {
  if (text === 'generated') return { from: text }
  const [, from, where = ''] = /^(env|file) (.+)$/s.exec(text) ?? []
  if (from === 'env') return { from, variable: where }
  if (from === 'file') return { from, path: where }
  addIssue('has no source')
  return z.NEVER
})
const originsSchema = z.record(z.string(), originSchema)

/** The Secrets of a release whose values are not part of it, and that are not named after their content yet. */
export function sourcedSecrets(resources: readonly Resource[]): readonly SourcedSecret[] {
  return resources.flatMap((resource) => {
    const parsed = secretSchema.safeParse(resource.body)
    if (!parsed.success) return []
    const { metadata, stringData } = parsed.data
    const origins = originsSchema.parse(JSON.parse(metadata.annotations[secretSourcesAnnotation]))
    const literals = Object.fromEntries(Object.entries(stringData).filter(([key]) => !(key in origins)))
    return [{ resource, name: metadata.name, origins, literals }]
  })
}

/** Whether the first deploy chooses the values of a Secret. */
export function isGenerated({ origins }: SourcedSecret): boolean {
  return Object.values(origins).some(({ from }) => from === 'generated')
}

/** A Secret that is named after its content. */
interface NamedSecret {
  readonly name: string
  /** Its original name. */
  readonly baseName: string
  readonly type: string
}

const namedSchema = z.looseObject({
  apiVersion: z.literal('v1'),
  kind: z.literal('Secret'),
  metadata: z.looseObject({ name: z.string(), annotations: z.looseObject({ [secretNameAnnotation]: z.string() }) }),
  type: z.string().default('Opaque'),
})

/** Reads a Secret that is named after its content; `undefined` for anything else. */
export function parseNamedSecret(body: unknown): NamedSecret | undefined {
  const { success, data } = namedSchema.safeParse(body)
  if (!success) return undefined
  const { name, annotations } = data.metadata
  return { name, baseName: annotations[secretNameAnnotation], type: data.type }
}

/** `the variable API_KEY`, `the file /run/api-key` */
export function originInWords(origin: SecretOrigin): string {
  if (origin.from === 'generated') return 'a generated value'
  return origin.from === 'env' ? `the variable ${origin.variable}` : `the file ${origin.path}`
}

/** Sources of secret values: the environment variables of the command, and files on its host. */
export interface SecretPlaces {
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly readFile: (path: string) => Promise<Uint8Array>
}

/** Values of a Secret by key. They exist only in memory and in the cluster. */
export type SecretData = Readonly<Record<string, Uint8Array>>

export interface ResolvedSecret {
  readonly secret: SourcedSecret
  readonly data: SecretData
}

/** Why a key has no usable value. */
interface SecretProblem {
  readonly secret: string
  readonly component: string
  readonly key: string
  readonly origin: SecretOrigin
  readonly kind: 'missing'
  readonly cause?: unknown
}

/**
 * Resolves the values of Secrets. If a key has no usable value, the Secret is not resolved, and the key is reported.
 */
export async function resolveSecrets(
  secrets: readonly SourcedSecret[],
  places: SecretPlaces,
): Promise<{ readonly resolved: readonly ResolvedSecret[]; readonly problems: readonly SecretProblem[] }> {
  const resolved: ResolvedSecret[] = []
  const problems: SecretProblem[] = []
  for (const secret of secrets) {
    const found: [string, Uint8Array][] = Object.entries(secret.literals).map(([key, text]) => [key, Buffer.from(text)])
    for (const [key, origin] of Object.entries(secret.origins)) {
      const value = await findValue(origin, places)
      if (value.kind === 'found') found.push([key, value.bytes])
      else problems.push({ secret: secret.name, component: secret.resource.component, key, origin, ...value })
    }
    const expected = Object.keys(secret.literals).length + Object.keys(secret.origins).length
    if (found.length === expected) resolved.push({ secret, data: Object.fromEntries(found) })
  }
  return { resolved, problems }
}

type FoundValue =
  | { readonly kind: 'found'; readonly bytes: Uint8Array }
  | { readonly kind: 'missing'; readonly cause?: unknown }

async function findValue(origin: SecretOrigin, places: SecretPlaces): Promise<FoundValue> {
  if (origin.from === 'generated') return { kind: 'found', bytes: Buffer.from(randomBytes(24).toString('hex')) }
  let bytes: Uint8Array
  try {
    bytes =
      origin.from === 'env'
        ? Buffer.from(places.environment[origin.variable] ?? '')
        : await places.readFile(origin.path)
  } catch (cause) {
    return { kind: 'missing', cause }
  }
  return new TextDecoder().decode(bytes).trim() === '' ? { kind: 'missing' } : { kind: 'found', bytes }
}

/** `secret lucid-auth-secrets, key jwt: the variable JWT_SECRET is not set` */
export function problemInWords({ secret, key, origin }: SecretProblem): string {
  const lack = origin.from === 'env' ? 'is not set' : 'cannot be read, or is empty'
  return `secret ${secret}, key ${key}: ${originInWords(origin)} ${lack}`
}

/** Throws `CLUSTER_SECRET_UNRESOLVED` with every key that has no value, if there are any. */
export function refuseProblems(problems: readonly SecretProblem[]): void {
  const [first] = problems
  if (first === undefined) return
  throw new CodedError(
    'CLUSTER_SECRET_UNRESOLVED',
    `Some secrets have no value.\n${problems.map(problemInWords).join('\n')}`,
    {
      hint: 'Put each value into its source, then run the command again.',
      cause: first.cause,
      details: { secrets: problems.map(({ secret, key, origin, kind }) => ({ secret, key, origin, kind })) },
    },
  )
}
