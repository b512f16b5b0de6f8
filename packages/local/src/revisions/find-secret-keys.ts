import type { ProcessSecret } from '@windlass/target/process-set'
import type { FoundSecretKey, SecretQuery } from '@windlass/target/release-queries'
import type { Resource } from '@windlass/target/resource'
import { readDesiredSet } from '../state/desired-set.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import { processSetOf } from '../state/render-desired.ts'
import { type ResolvedSecret, runningSecret } from '../state/secret-files.ts'
import { hasSecretValue, type RevisionContext } from './revision.ts'

interface SecretSearch extends RevisionContext {
  readonly values: HiddenValues
  /** Returns the secrets with which a resource would be applied, or `undefined` if one has no value here. */
  readonly secretsOf: (resource: Resource) => readonly ResolvedSecret[] | undefined
}

/** Finds the matching values among the secrets of programs and backups that come from variables and files. */
export function findSecretKeys(search: SecretSearch, query: SecretQuery): readonly FoundSecretKey[] {
  const { home, revisions, values } = search
  return query.resources.flatMap((resource) => {
    const { id, component, digest } = resource
    const { secrets, backup } = processSetOf(resource)
    const earlier = query.deployed?.resources.find((one) => one.id === id)
    const keyIfMatching = (key: string, from: ProcessSecret['source'], value: string, isLive: () => boolean) => {
      const source = sourceInWords(from)
      const matches = source !== undefined && value.trim() !== '' && query.matches(value)
      return matches ? [{ holder: component, key, source, isLive: earlier?.digest === digest || isLive() }] : []
    }
    const resolved = secrets.length > 0 ? search.secretsOf(resource) : []
    const ofPrograms = secrets.flatMap((secret) => {
      const { value = '' } = resolved?.find(({ name }) => name === secret.name) ?? {}
      // `down` deletes the values, but the revision still has their fingerprints.
      const isLive = () =>
        runningSecret(readDesiredSet(home, id), secret.name) === value ||
        (earlier !== undefined && hasSecretValue(earlier, { secret, value }, revisions))
      return keyIfMatching(secret.name, secret.source, value, isLive)
    })
    const ofBackup = Object.entries(backup?.secrets ?? {}).flatMap(([name, source]) => {
      const hidden = backup?.values?.[name]
      const isLive = () => earlier !== undefined && processSetOf(earlier).backup?.values?.[name] === hidden
      return keyIfMatching(name, source, values.reveal(hidden ?? ''), isLive)
    })
    return [...ofPrograms, ...ofBackup]
  })
}

function sourceInWords(source: ProcessSecret['source']): string | undefined {
  if (source.from === 'env') return `the variable ${source.variable}`
  return source.from === 'file' ? `the file ${source.path}` : undefined
}
