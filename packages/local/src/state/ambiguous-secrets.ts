import { CodedError } from '@windlass/errors/coded-error'
import { homeAt } from '../files/home.ts'
import { RevisionRecord } from './revision-record.ts'

/* Remembers the secret values from an env file that a shell would read differently, because the watcher does not read that file. */

/** Under this id, the revision record maps the fingerprints of such values to their variables. */
const ambiguousId = '.env/ambiguous'

/** Records the ambiguous values by their variables. Only a deploy of the whole stack drops earlier ones. */
export function recordAmbiguous(
  revisions: RevisionRecord,
  values: ReadonlyMap<string, string>,
  isWholeStack: boolean,
): void {
  const parts = Object.fromEntries([...values].map(([variable, value]) => [revisions.fingerprint(value), variable]))
  revisions.replace(ambiguousId, isWholeStack ? parts : { ...revisions.baselineOf(ambiguousId).parts, ...parts })
}

/** Throws `LOCAL_PASSWORD_AMBIGUOUS` if new copies would be encrypted with another password than the user may have meant. */
export function refuseAmbiguousPassword(homeRoot: string, password = ''): void {
  const revisions = new RevisionRecord(homeAt(homeRoot))
  const variable = revisions.baselineOf(ambiguousId).parts[revisions.fingerprint(password)]
  if (variable === undefined) return
  throw new CodedError(
    'LOCAL_PASSWORD_AMBIGUOUS',
    `No backup repository was created: its password ${variable} is unquoted in the env file, and a shell would read it differently. Put it in single quotes, and deploy.`,
    { hint: 'Then back up again.', details: { variable } },
  )
}
