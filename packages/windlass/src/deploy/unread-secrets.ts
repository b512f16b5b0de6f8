import { existsSync } from 'node:fs'
import { backupsIn, copiesIn } from '@windlass/stack/backups'
import { secretsOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'

/** Says which values of secrets a plan lacks. Returns `undefined` if it has them all. */
export function unreadSecretsWarning(
  { components }: Stack,
  variables: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const unread = Object.values(components)
    .flatMap((component) => [
      ...secretsOf(component).map(({ source }) => source),
      ...backupsIn(component)
        .flatMap(({ backup }) => copiesIn(backup) ?? [])
        .flatMap(({ password, secrets }) => [password, ...Object.values(secrets)]),
    ])
    .flatMap((source) => {
      if (source.from === 'env') return variables[source.variable] ? [] : source.variable
      return source.from === 'file' && !existsSync(source.path) ? source.path : []
    })
  if (unread.length === 0) return undefined
  return `These secrets have no value here, so the plan assumes that they are unchanged: ${[...new Set(unread)].join(', ')}. A deploy needs them.`
}
