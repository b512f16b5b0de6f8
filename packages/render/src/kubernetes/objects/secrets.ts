import type { IExternalSecret } from '@kubernetes-models/external-secrets/external-secrets.io/v1'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { SecretSource } from '@windlass/stack/secret'
import { secretSourcesAnnotation } from '@windlass/target/resource'
import type { IEnvVar, ISecret, IVolumeProjection } from 'kubernetes-models/v1'
import { metadataOf, type ObjectContext } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import { secretFileVariable } from '../../variable-names.ts'
import type { PodVolumes } from '../pods/pod-volumes.ts'

/** Directory of the files that contain secrets. */
export const secretDirectory = '/run/secrets/windlass'

/** How often the External Secrets Operator checks for a new value. */
const refreshInterval = '1h'

/** A key of a Secret, which may not exist yet. */
export interface SecretKey {
  readonly name: string
  readonly key: string
}

/** Formats that programs can read, for secrets from a store. The External Secrets Operator refuses any other value. */
const formats = {
  'node-key': { pattern: '^[0-9a-fA-F]{64}\\s*$', expected: 'a node key of 64 hexadecimal digits' },
  // Excludes a JSON object, which a store returns if no property is named.
  password: { pattern: '^([^{\\s]|\\{[^"])[^\\r\\n]*\\s*$', expected: 'a password on one line' },
  users: { pattern: '^([^{:\\s][^:\\s]*:\\S+\\s*)+$', expected: 'lines of user:hash in htpasswd format' },
} as const

interface SecretRules {
  /** By the name of the secret; only checked for secrets from a store. */
  readonly formats?: Readonly<Record<string, keyof typeof formats>>
  /** Whether pods start even if secrets are missing. */
  readonly mayLack?: boolean
}

type Owner = Pick<ObjectContext, 'objectName' | 'namespace' | 'labels'>

export interface ComponentSecrets extends PodVolumes {
  readonly objects: readonly KubernetesObject[]
  /** `API_KEY_FILE` for each secret. */
  readonly env: readonly IEnvVar[]
  /** Location of each secret, by its name in the description. */
  readonly keys: Readonly<Record<string, SecretKey>>
}

/**
 * The secrets of a component: the objects that contain or fetch them, and the files in its pods.
 *
 * A value from a variable or a file of the deploying host is not known here. Its Secret contains a placeholder that
 * names the source, and a deploy fills in the value. `shared` are keys of other components' secrets that the pods also
 * read.
 */
export function componentSecrets(
  context: Owner,
  secrets: Readonly<Record<string, SecretSource>>,
  options: { readonly shared?: Readonly<Record<string, SecretKey>> } & SecretRules = {},
): ComponentSecrets {
  const { shared = {}, ...rules } = options
  const entries = Object.entries(secrets)
  const own = Object.fromEntries(entries.map(([name, source]) => [name, keyOf(context.objectName, name, source)]))
  const keys = { ...own, ...shared }
  const objects = [ownSecret(context, entries), externalSecret(context, entries, rules)].filter(
    (object) => object !== undefined,
  )
  if (Object.keys(keys).length === 0) return { objects, keys, volumes: [], mounts: [], env: [] }
  return {
    objects,
    keys,
    volumes: [{ name: 'secrets', projected: { defaultMode: 0o440, sources: projections(keys, rules) } }],
    mounts: [{ name: 'secrets', mountPath: secretDirectory, readOnly: true }],
    env: entries.map(([name]) => ({ name: secretFileVariable(name), value: `${secretDirectory}/${name}` })),
  }
}

/** A variable with the value of a secret, for a program that cannot read it from a file. */
export function secretVariable(name: string, { name: secret, key }: SecretKey): IEnvVar {
  return { name, valueFrom: { secretKeyRef: { name: secret, key } } }
}

function keyOf(objectName: string, name: string, source: SecretSource): SecretKey {
  if (source.from === 'existing') return { name: source.name, key: source.key }
  if (source.from === 'external') return { name: externalName(objectName), key: name }
  return { name: ownName(objectName), key: name }
}

function projections(keys: Readonly<Record<string, SecretKey>>, { mayLack = false }: SecretRules): IVolumeProjection[] {
  const bySecret = Map.groupBy(Object.entries(keys), ([, { name }]) => name)
  return [...bySecret].map(([name, entries]) => ({
    secret: omitEmpty({
      name,
      items: entries.map(([path, { key }]) => ({ key, path })),
      optional: mayLack || undefined,
    }),
  }))
}

function ownSecret(context: Owner, entries: readonly [string, SecretSource][]): Manifest<ISecret> | undefined {
  const values: Record<string, string> = {}
  const sources: Record<string, string> = {}
  for (const [name, source] of entries) {
    if (source.from === 'literal') values[name] = source.value
    if (source.from === 'env') sources[name] = `env ${source.variable}`
    if (source.from === 'file') sources[name] = `file ${source.path}`
  }
  const templates = Object.fromEntries(
    Object.entries(sources).map(([name, source]) => [name, `REPLACE_ME from ${source}`]),
  )
  if (Object.keys(values).length + Object.keys(templates).length === 0) return undefined
  const annotations = Object.keys(sources).length > 0 ? { [secretSourcesAnnotation]: JSON.stringify(sources) } : {}
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: metadataOf({ ...context, objectName: ownName(context.objectName) }, annotations),
    type: 'Opaque',
    stringData: { ...values, ...templates },
  }
}

function externalSecret(
  context: Owner,
  entries: readonly [string, SecretSource][],
  rules: SecretRules,
): Manifest<IExternalSecret> | undefined {
  const external = entries.flatMap(([name, source]) => (source.from === 'external' ? [{ name, ...source }] : []))
  const [first] = external
  if (first === undefined) return undefined
  const name = externalName(context.objectName)
  return {
    apiVersion: 'external-secrets.io/v1',
    kind: 'ExternalSecret',
    metadata: { name, namespace: context.namespace, labels: context.labels },
    spec: {
      refreshInterval,
      target: omitEmpty({
        name,
        creationPolicy: 'Owner',
        // With any other policy, no Secret is created while one of the entries is missing.
        deletionPolicy: rules.mayLack ? 'Merge' : undefined,
        ...formatTemplate(external, rules.formats),
      }),
      data: external.map(({ name: secretKey, key, property, version, store }) => ({
        secretKey,
        remoteRef: omitEmpty({ key, property, version }),
        sourceRef: { storeRef: { name: store, kind: 'ClusterSecretStore' } },
      })),
    },
  }
}

/** A template that adds nothing to the Secret, but fails if a value does not have the format that its program reads. */
function formatTemplate(
  secrets: readonly { readonly name: string }[],
  formatOf: SecretRules['formats'] = {},
): Pick<NonNullable<NonNullable<IExternalSecret['spec']>['target']>, 'template'> {
  const checks = (Object.keys(formats) as (keyof typeof formats)[]).flatMap((format) => {
    const checked = secrets.map(({ name }) => name).filter((name) => formatOf[name] === format)
    if (checked.length === 0) return []
    const { pattern, expected } = formats[format]
    const isChecked = `has $name (list ${checked.map((name) => JSON.stringify(name)).join(' ')})`
    const failure = `fail (print $name ": expected ${expected}; set the property of the entry")`
    return [`{{ if and (${isChecked}) (not (regexMatch \`${pattern}\` $value)) }}{{ ${failure} }}{{ end }}`]
  })
  if (checks.length === 0) return {}
  const literal = `{{ range $name, $value := . }}${checks.join('')}{{ end }}`
  return { template: { engineVersion: 'v2', mergePolicy: 'Merge', templateFrom: [{ literal }] } }
}

function ownName(objectName: string): string {
  return `${objectName}-secrets`
}

function externalName(objectName: string): string {
  return `${objectName}-external-secrets`
}
