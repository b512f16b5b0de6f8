import { isDatabaseImage } from '@windlass/stack/database-images'
import type { Stack } from '@windlass/stack/stack'

/** Suggests `migrates` for the compose services that need a database and do not have the setting yet. */
export function composeMigrationHints({ components }: Stack): readonly string[] {
  return Object.values(components).flatMap((component) => {
    if (component.kind !== 'compose') return []
    const { containers = [], migrates = {} } = component
    if (typeof migrates === 'boolean') return []
    const databases = containers.filter(({ image }) => isDatabaseImage(image)).map(({ service }) => service)
    const clients = containers
      .filter(({ kind, needs }) => kind === 'service' && needs.some((needed) => databases.includes(needed)))
      .map(({ service }) => service)
      .filter((service) => !databases.includes(service))
    return migrationHints(clients.filter((service) => !Object.hasOwn(migrates, service)))
  })
}

/** Only the user knows whether the clients of a database change its schema. */
export function migrationHints(clients: readonly string[]): readonly string[] {
  if (clients.length === 0) return []
  return [
    `If ${[...new Set(clients)].join(' or ')} migrates a database at its start, say so in the stack file, as in \`migrates: { ${clients[0]}: true }\`. Otherwise a slow start is rolled back, even in the middle of a migration.`,
  ]
}
