import { CodedError } from '@windlass/errors/coded-error'
import { ambiguousValueWarning, type EnvFile } from '@windlass/interfaces/env-file'
import type { ProcessSecret } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { mayReplaceUnrecorded } from '../conversions/applied-secrets.ts'
import { ifReadable } from '../files/file-facts.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { HiddenValues } from '../state/hidden-values.ts'
import { processSetOf } from '../state/render-desired.ts'
import { runningSecret } from '../state/secret-files.ts'
import { hasOtherSource, hasOutputs, partOf, type RevisionContext } from './revision.ts'

type Variables = RevisionContext['environment']

/** The variables in the files that supply secrets. */
export interface SecretFiles {
  /** Those of `--env-file`. If they are given, they take the place of the found ones. */
  readonly explicit: EnvFile | undefined
  /** Those of the `.env` beside the stack file. */
  readonly found: EnvFile
}

export interface SecretContext extends RevisionContext {
  readonly readSecretFiles?: (() => SecretFiles) | undefined
}

/** A secret of a component or of its backup that comes from a variable. */
interface Use {
  readonly resource: Resource
  readonly secret: ProcessSecret
  readonly variable: string
  readonly isOfBackup: boolean
}

/** The revision record lists the fingerprints of the values that came from `.env` under this id, which no resource has. */
const dotenvId = '.env'
/** Under this id, it has the fingerprint of the value that each variable had last. Unlike the values, that outlasts `down`. */
const appliedId = '.env/applied'

interface FoundSecrets {
  readonly environment: Variables
  readonly warnings: readonly string[]
  /** The values taken from a file that a shell would read differently, by variable. */
  readonly ambiguous: ReadonlyMap<string, string>
}

/** Lists the variables that the secrets of these resources name. */
export function declaredVariables(resources: readonly Resource[]): readonly string[] {
  return resources.flatMap(usesIn).map(({ variable }) => variable)
}

/**
 * Adds the declared variables that the shell lacks to the environment. A found `.env` replaces only values that came from it: it may be
 * a developer's copy, while the running values are those of production. With `refuse`, throws `LOCAL_SECRET_MISSING`.
 */
export function withSecretFiles(
  context: SecretContext,
  resources: readonly Resource[],
  missing: 'refuse' | 'keep',
): FoundSecrets {
  const { revisions, readSecretFiles } = context
  const environment = { ...context.environment }
  const lacking = resources.flatMap(usesIn).filter(({ variable }) => !environment[variable])
  const ambiguous = new Map<string, string>()
  if (lacking.length === 0) return { environment, warnings: [], ambiguous }
  const { explicit, found } = readSecretFiles?.() ?? {}
  const file = explicit ?? found
  const ignored: string[] = []
  for (const [variable, uses] of Map.groupBy(lacking, (use) => use.variable)) {
    const value = file?.values[variable]
    if (!value) continue
    const fingerprintOf = (text: string) => revisions.fingerprint(`${variable}=${text}`)
    const isFromDotenv = (text: string) => fingerprintOf(text) in revisions.baselineOf(dotenvId).parts
    const running = runningValues(context, uses, value)
    const isReplaceable =
      running.length > 0
        ? running.every((text) => text === value || isFromDotenv(text))
        : uses.every((use) => mayReplaceStopped(context, use, value))
    if (explicit || isReplaceable) {
      if (file.ambiguous.includes(variable)) ambiguous.set(variable, value)
      environment[variable] = value
      if (value === found?.values[variable])
        revisions.extend(dotenvId, { parts: { [fingerprintOf(value)]: variable }, maySign: false })
      continue
    }
    ignored.push(variable)
    const isUnambiguous =
      running.length === 1 && !uses.some(({ resource, secret }) => hasOtherSource(resource.id, secret, revisions))
    if (isUnambiguous) environment[variable] = running[0]
  }
  const warning = `.env is ignored for ${ignored.join(', ')}, because the deployed value came from the shell or another file. To replace that, deploy with \`--env-file .env\`.`
  const warnings = ignored.length > 0 ? [warning] : []
  const unset = lacking.filter(({ variable }) => !environment[variable])
  if (missing === 'refuse' && unset.length > 0) throw variablesMissing(unset, warnings)
  return { environment, warnings: [...warnings, ...[...ambiguous.keys()].map(ambiguousValueWarning)], ambiguous }
}

/** Whether a found `.env` may supply a secret that is not running: it is new, has the same value, or came from there last time. */
function mayReplaceStopped({ revisions }: SecretContext, { resource, secret, variable }: Use, value: string): boolean {
  const ofDotenv = revisions.baselineOf(dotenvId).parts
  const last = revisions.baselineOf(appliedId).parts[variable]
  if (last !== undefined) return last in ofDotenv || last === revisions.fingerprint(`${variable}=${value}`)
  return mayReplaceUnrecorded(revisions, { id: resource.id, part: partOf(secret), variable, value }, ofDotenv)
}

/** Records the fingerprints of the secrets with which a resource has just been applied. */
export function recordAppliedSecrets(context: SecretContext, resource: Resource): void {
  const { revisions } = context
  const applied = usesIn(resource).flatMap((use) =>
    runningValues(context, [use]).map((value) => [use.variable, revisions.fingerprint(`${use.variable}=${value}`)]),
  )
  if (applied.length === 0) return
  revisions.replace(appliedId, { ...revisions.baselineOf(appliedId).parts, ...Object.fromEntries(applied) })
  revisions.store()
}

/** Finds the value of a secret's variable as a deploy of these resources would. */
export function findSecretVariable(
  context: SecretContext,
  resources: readonly Resource[],
  variable: string,
): string | undefined {
  if (declaredVariables(resources).includes(variable))
    return withSecretFiles(context, resources, 'keep').environment[variable]
  const { explicit, found } = context.readSecretFiles?.() ?? {}
  return context.environment[variable] || (explicit ?? found)?.values[variable]
}

function usesIn(resource: Resource): readonly Use[] {
  const { secrets, backup } = processSetOf(resource)
  const ofBackup = Object.entries(backup?.secrets ?? {}).map(
    ([name, source]): ProcessSecret => ({ name, fileVariable: name, source }),
  )
  return [...secrets, ...ofBackup].flatMap((secret) =>
    secret.source.from === 'env'
      ? { resource, secret, variable: secret.source.variable, isOfBackup: ofBackup.includes(secret) }
      : [],
  )
}

/** Returns the distinct values in use. A job with outputs does not follow a new value, so it counts only if nothing else has one. */
function runningValues(
  { home, revisions }: SecretContext,
  uses: readonly Use[],
  candidate?: string,
): readonly string[] {
  const valueFor = ({ resource, secret: { name }, isOfBackup }: Use) => {
    const running = readDesiredSet(home, resource.id)
    // The name of the file proves its value, even if its content is damaged.
    const path = isOfBackup ? undefined : running?.applied[0]?.launch.secretFiles[name]
    if (path && candidate && revisions.isFileOf(path, candidate)) return candidate
    const hidden = running?.backup?.values?.[name]
    const value = isOfBackup
      ? hidden && ifReadable(() => new HiddenValues(home).reveal(hidden))
      : runningSecret(running, name)
    return value ?? []
  }
  const following = uses.filter(({ resource }) => !hasOutputs(processSetOf(resource))).flatMap(valueFor)
  return [...new Set(following.length > 0 ? following : uses.flatMap(valueFor))]
}

function variablesMissing(uses: readonly Use[], warnings: readonly string[]): CodedError {
  const variables = [...new Set(uses.map(({ variable }) => variable))]
  const lines = uses.map(
    ({ resource, secret, variable }) =>
      `The secret ${secret.name} of ${resource.component} comes from the variable ${variable}, which is not set.`,
  )
  const inDotenv = warnings.length > 0 ? '' : ' in the .env beside the stack file,'
  const remedy = `Set ${variables.join(', ')} in the shell,${inDotenv} or in a file for --env-file.`
  return new CodedError('LOCAL_SECRET_MISSING', lines.join('\n'), {
    hint: [remedy, ...warnings].join(' '),
    details: { secret: uses[0]?.secret.name, component: uses[0]?.resource.component, variables },
  })
}
