import { reloadsConfig } from '@windlass/target/process-set'
import { z } from 'zod'
import { defineFile } from '../files/record-file.ts'
import { withoutAdditions } from './caddy/written-config.ts'
import { revisionOf } from './desired-set.ts'

/** The `config` of a component, which its program reads when it starts. */
export const configFile = defineFile({
  name: 'config/*.json',
  schema: z.record(z.string(), z.unknown()),
  onDamage: 'ignore',
  spare: 'if-damaged-or-missing',
  matchesName,
  loss: 'Its program would restart without its `config`.',
  remedy: 'Deploy a change of that component, which writes the file again.',
})

/** Checks a configuration against the hash in its name, since the user's settings have neither a schema nor a version. */
function matchesName(config: Record<string, unknown>, path: string): boolean {
  if (path.endsWith('-reloaded-caddy.json')) return reloadsConfig({ program: 'caddy', config })
  const hash = /-([0-9a-f]{16})\.json$/.exec(path)?.[1]
  return hash === undefined || hash === revisionOf(withoutAdditions(config))
}
