import { z } from 'zod'

export const databaseIdentitySchema = z.object({
  /** PostgreSQL's system identifier, which `initdb` chooses, and which physical replicas share. */
  id: z.string(),
  majorVersion: z.string(),
  /** Whether the data is meant to outlast the process. */
  hasStorage: z.boolean(),
  directory: z.string(),
})

export type DatabaseIdentity = z.infer<typeof databaseIdentitySchema>

/**
 * Prints the identity of the PostgreSQL that runs in a container, and needs no login. The server works in its data directory, but only its
 * own user can see that. So the arguments of all processes and PGDATA are tried too.
 */
export const identityCommand = [
  'sh',
  '-c',
  `arguments=$(cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0=' '\\n\\n' | grep '^/')
for directory in /proc/[0-9]*/cwd $arguments "\${PGDATA:-/}"; do
  [ -r "$directory/global/pg_control" ] && [ -f "$directory/postmaster.pid" ] && cd "$directory" || continue
  kind=$(stat -f -c %T .)
  [ "$(stat -c %d .)" != "$(stat -c %d /)" ] || kind=container
  echo $(od -An -N8 -tx1 global/pg_control | tr -d ' ') $(cat PG_VERSION) "\${kind%% *}" "$(pwd -P)"
  break
done`,
] as const

/** Parses the output of {@link identityCommand}. */
export function parseIdentity(output: string): DatabaseIdentity | undefined {
  const [, id, majorVersion = '', fileSystem, directory = ''] = /^([0-9a-f]{16}) (\S+) (\S+) (.+)/.exec(output) ?? []
  const hasStorage = fileSystem !== 'tmpfs' && fileSystem !== 'container'
  return id === undefined ? undefined : { id, majorVersion, hasStorage, directory }
}
