import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { jsonIn } from '@windlass/interfaces/json-text'
import type { Home } from '../files/home.ts'
import { withoutAdditions } from './caddy/written-config.ts'
import { revisionOf } from './desired-set.ts'

/** File names that only Windlass gives, by directory. Names of configuration files and secrets end with a hash. */
const names: Partial<Readonly<Record<keyof Home, RegExp>>> = {
  desired: /^(?:processes%2F|applied-).+\.json$/,
  status: /^processes%2F.+\.json(?:\.probation)?$|^engine-outage$|-\d+\.(?:unready|mixed|starting|moved|\w+\.ready)$/,
  volumes: /^processes%2F.+\.json$|-\d+\.uncleared$/,
  records:
    /^(?:(?:release|journal|evidence|action-(?:record|journal|evidence))-\d+|(?:backed-up|copied-to|drilled|lost-data|(?:restore|beside|drill|data-breaks|identity)-of)-[a-z0-9-]+|backups-before-releases|clients-held-by-restores|(?:details|facts)-of-releases|baseline|missed-halts|prepared-upgrade|former-homes|signers|stops|settled-votes|go-live|service|start-rules|compose-hashes|pulled-images|port-offset|page|verdicts|open-change)\.json$/,
  supervisor: /^\d+$/,
  lease: /^\d+$/,
  logs: /^supervisor\.log(\.1)?$/,
  config: /-([0-9a-f]{16})\.json$|-reloaded-caddy\.json$/,
  secrets: /-([0-9a-f]{8})$|-[0-9a-f]{16}\.secret$|^(?:boot-check|hidden-values|revisions)\.json$/,
}

/** A file that `writeFileAtomic` could not finish. */
const unfinished = /^\..*[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/

/** Whether Windlass wrote a file of a home, except for the logs and data of replicas. A state directory may hold files of the user. */
export function isStateFile(home: Home, path: string): boolean {
  const name = basename(path)
  const directory = (Object.keys(names) as (keyof Home)[]).find((key) => home[key] === dirname(path))
  if (directory === undefined) return false
  if (unfinished.test(name)) return true
  const [match, hash] = names[directory]?.exec(name) ?? []
  return match !== undefined && (hash === undefined || hash === hashOf(directory, path))
}

function hashOf(directory: keyof Home, path: string): string | undefined {
  const content = readFileSync(path)
  if (directory === 'secrets') return createHash('sha256').update(content).digest('hex').slice(0, 8)
  const config = jsonIn(content.toString())
  return config === undefined ? undefined : revisionOf(withoutAdditions(config))
}
