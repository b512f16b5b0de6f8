import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import { imageRepository } from '@windlass/stack/references'

const databases = [
  {
    preset: 'postgres',
    name: 'PostgreSQL',
    image: /(^|\/)(postgres|postgis|pgvector)$/,
    data: /^\/var\/lib\/postgresql\b/,
  },
  { preset: 'mongodb', name: 'MongoDB', image: /(^|\/)(mongo|mongodb-community-server)$/, data: /^\/data\/db\b/ },
] as const

/** Suggests a backup with a preset for each compose service that runs a known database. */
export function composeBackupHints(containers: readonly ComposeContainer[]): readonly string[] {
  const hints = containers.flatMap(({ kind, service, image, mounts }) => {
    const database = databases.find((one) => one.image.test(imageRepository(image)))
    if (database === undefined || kind !== 'service') return []
    const path = mounts.find(({ target }) => database.data.test(target))?.target
    const paths = path !== undefined && mounts.length > 1 ? `paths: [${path}], ` : ''
    const copies = '{ to: /mnt/backups, password: { from: file, path: copies-password } }'
    return [
      `${service} runs ${database.name}. To back it up without a stop, add a component of kind watcher, and this under \`backups\`:`,
      `  ${service}: { method: copy, preset: ${database.preset}, ${paths}copies: ${copies} }`,
    ]
  })
  return [...new Set(hints)]
}
