import { readFileSync } from 'node:fs'

/** The files in `scripts`. Each begins with the arguments and variables that it takes. */
type ScriptName =
  | 'copies'
  | 'elect-redis-master'
  | 'ensure-topics'
  | 'export-history'
  | 'follow-redis-hosts'
  | 'follow-redis-password'
  | 'guard-last-vote'
  | 'import-history'
  | 'is-synced'
  | 'ping-redis'
  | 'prepare-node'
  | 'run-node'
  | 'start-broker'
  | 'start-client'
  | 'start-postgres'
  | 'start-redis'
  | 'start-redis-proxy'
  | 'start-validator'
  | 'stop-redis'
  | 'take-backup'

/**
 * A constant shell script, for a ConfigMap or for `sh -c`. Lines of comment are left out, so that rewording one changes
 * nothing that runs. Targets rewrite `$$` and `$(NAME)` in arguments, so no script has them.
 */
export function scriptText(name: ScriptName): string {
  return readFileSync(new URL(`scripts/${name}.sh`, import.meta.url), 'utf8').replaceAll(/^ *#.*\n/gm, '')
}
