import { looksSecret, passwordOfAddress } from '@windlass/interfaces/secret-names'
import type { SecretSource } from '@windlass/stack/secret'
import { storedStack } from '@windlass/stack/stored-stack'
import { type DescribedRelease, secretVersionOf } from '@windlass/target/holders-of'
import { secretEntriesOf } from '@windlass/target/object-claims'
import { secretNamesOf } from '@windlass/target/object-traits'
import { type ProcessSet, processSetSchema } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { objectId } from '@windlass/target/resource-id'

export interface SecretVersion {
  readonly name: string
  /** A text that changes with the value, as far as a release knows that. It must not be shown. */
  readonly version: string
  /** The entry of a Secret that others write, whose value changes without a release. */
  readonly foreignEntry?: string | undefined
}

/** Lists the secrets that a resource gets in a release, including passwords in its plain variables. Pure. */
export function secretVersions(release: DescribedRelease, resource: Resource): readonly SecretVersion[] {
  const set = processSetSchema.safeParse(resource.body).data
  return set ? processSecrets(set) : podSecrets(release, resource)
}

function podSecrets({ rendered, description }: DescribedRelease, resource: Resource): readonly SecretVersion[] {
  const { secrets = {}, env = {} } = storedStack(description).components[resource.component] ?? {}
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
