import { basename, join } from 'node:path'
import { outputsFileVariable } from '@windlass/interfaces/job-outputs'
import { revisionVariable, runsForVariable } from '@windlass/interfaces/process-environment'
import { digestOf } from '@windlass/target/canonical-json'
import type { ProcessSecret, ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { latestVersions } from '../code/code-store.ts'
import { dotenvFiles } from '../code/file-kinds.ts'
import { readFileIfPresent } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import { type Home, setNameOf } from '../files/home.ts'
import type { CodeOptions } from '../in-place/prepare-code.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { processSetOf } from '../state/render-desired.ts'
import type { RevisionRecord } from '../state/revision-record.ts'
import { changedSecrets, resolveSecrets, runningSecret, storedSecrets } from '../state/secret-files.ts'
import type { InstalledClients } from './installed-clients.ts'
import { interpreterOf } from './interpreter.ts'

/*
 * The digest of a resource is the revision of its component: plans, restarts and jobs all follow it. Settings and code are in its
 * body already. This file adds the other parts: secret values, the interpreter, installed clients, and for a job the components that it runs for.
 *
 * They are listed in one variable, as `NAME@FINGERPRINT`. A part is left out while it equals its baseline, which is the
 * state in which Windlass first saw it. So a stack that an earlier version (up to format 4) deployed keeps its digests, and nothing restarts.
 */

const interpreterPart = 'interpreter'
const clientPrefix = 'program:'

/** Fingerprints by the name of the part. */
type Parts = Readonly<Record<string, string>>

export interface RevisionContext {
  readonly home: Home
  readonly revisions: RevisionRecord
  readonly environment: Readonly<Record<string, string | undefined>>
}

export interface ReviseOptions extends RevisionContext {
  readonly code: CodeOptions
  readonly clients?: InstalledClients
  readonly missing: 'refuse' | 'keep'
}

/** Completes the revisions of resources that have their code and images. Throws `LOCAL_SECRET_MISSING`. */
export function withRevisions(resources: readonly Resource[], options: ReviseOptions): readonly Resource[] {
  const revised = resources.map((resource) => withParts(resource, ownParts(resource, options)))
  return revised.map((resource) => withParts(resource, partsOfJob(resource, revised, options)))
}

/** A second run would replace the outputs, for example with a new contract. So only its settings and code run such a job again. */
export function hasOutputs({ environment }: ProcessSet): boolean {
  return outputsFileVariable in environment
}

function ownParts(resource: Resource, options: ReviseOptions): Parts {
  const { home, revisions, environment, code } = options
  const { id, component } = resource
  const set = processSetOf(resource)
  const running = readDesiredSet(home, id)
  const runningParts = partsIn(running?.applied[0]?.launch.environment)
  if (code.changing?.includes(component) === false && withParts(resource, runningParts).digest === running?.digest)
    return Object.fromEntries(Object.entries(runningParts).filter(([name]) => !name.startsWith('for:')))

  const wanted: Record<string, string> = {}
  const ran: Record<string, string> = {}
  for (const secret of set.secrets.filter(({ source }) => source.from !== 'literal')) {
    const runningValue = runningSecret(running, secret.name)
    const value = wantedValue({ secret, component, runningValue }, options)
    if (value !== undefined) wanted[partOf(secret)] = revisions.fingerprint(value)
    if (runningValue !== undefined) ran[partOf(secret)] = revisions.fingerprint(runningValue)
  }
  if (hasOutputs(set)) return {}
  const maySign = code.signers?.includes(component) ?? false
  const interpreter = set.restart.policy === 'always' && interpreterOf(set, running, environment['PATH'])
  if (interpreter) wanted[interpreterPart] = revisions.fingerprint(interpreter.file)
  if (maySign && set.directory && code.services.includes(component))
    wanted['.env'] = revisions.fingerprint(dotenvText(set.directory))
  for (const [name, { content, isReplaced }] of Object.entries(options.clients?.[component] ?? {})) {
    const part = clientPrefix + encodeURIComponent(name)
    const fingerprint = content === undefined ? runningParts[part] : revisions.fingerprint(content)
    if (fingerprint !== undefined) wanted[part] = fingerprint
    // A program that is first seen after it was patched must not become the baseline.
    if (isReplaced) revisions.extend(id, { parts: { [part]: 'replaced' }, maySign })
  }
  revisions.extend(id, { parts: { ...wanted, ...ran }, maySign })

  const recorded = { ...revisions.baselineOf(id).parts, ...runningParts }
  const marked = Object.entries(wanted).map(([name, fingerprint]) => {
    if (!recorded[name]?.startsWith(fingerprint)) return [name, fingerprint]
    // If a rollback did not restore a value, the revision names a value that is not in use. The added `+` changes the
    // revision, so that the wanted value is applied.
    return [name, (ran[name] ?? fingerprint) === fingerprint ? recorded[name] : `${recorded[name]}+`]
  })
  // A set that has kept its running script has kept its parts too, which a return to the baseline must replace.
  const kept = marked.filter(([name = '']) => name in partsIn(set.environment))
  return { ...Object.fromEntries(kept), ...beyondBaseline(id, Object.fromEntries(marked), revisions) }
}

/** The `.env` of a signer is compared but never stored, because a rollback must not bring back a key. */
function dotenvText(directory: string): string {
  return dotenvFiles.map((name) => ifReadable(() => readFileIfPresent(join(directory, name)))).join('\n')
}

function wantedValue(
  wanted: { readonly secret: ProcessSecret; readonly component: string; readonly runningValue: string | undefined },
  options: ReviseOptions,
): string | undefined {
  try {
    return resolveSecrets({ ...options, component: wanted.component, secrets: [wanted.secret] })[0]?.value
  } catch (error) {
    if (options.missing === 'refuse') throw error
    return wanted.runningValue
  }
}

/** Whether a secret has so far been deployed only from another source. */
export function hasOtherSource(id: string, secret: ProcessSecret, revisions: RevisionRecord): boolean {
  const known = Object.keys(revisions.baselineOf(id).parts).filter((part) => part.startsWith(`${secret.name}/`))
  return known.length > 0 && !known.includes(partOf(secret))
}

/** Names a secret with its source, but without a directory: the project may be moved. */
export function partOf({ name, source }: ProcessSecret): string {
  if (source.from === 'literal') return name
  if (source.from === 'generated') return `${name}/generated`
  return `${name}/${encodeURIComponent(source.from === 'env' ? source.variable : basename(source.path))}`
}

/**
 * Returns the parts of a job's revision that cover the code and secret values of the components under `before` and
 * `after`. The settings of these components are already part of the job.
 */
function partsOfJob(job: Resource, resources: readonly Resource[], { home, revisions }: RevisionContext): Parts {
  const jobSet = processSetOf(job)
  if (hasOutputs(jobSet)) return {}
  const names = jobSet.environment[runsForVariable]?.split(' ').map((word) => word.replace(/@.*/, '')) ?? []
  const fingerprintOf = (code: readonly (string | undefined)[], variables: Parts | undefined) => {
    const { [interpreterPart]: _, ...parts } = partsIn(variables)
    return revisions.fingerprint(digestOf({ code: [...new Set(code)].filter(Boolean).toSorted(), parts }))
  }
  const wanted: Record<string, string> = {}
  const ran: Record<string, string> = {}
  for (const resource of resources.filter(
    (one) => names.includes(setNameOf(one.id)) || names.includes(one.component),
  )) {
    const name = `for:${setNameOf(resource.id)}`
    const { content, container, program, replicas, environment } = processSetOf(resource)
    const wantedCode = replicas.flatMap(({ compose }) =>
      compose ? [compose.imageId, compose.content] : [container ? program : content],
    )
    wanted[name] = fingerprintOf(wantedCode, environment)
    const applied = readDesiredSet(home, resource.id)?.applied ?? []
    const runningCode = applied.flatMap(({ launch }) => {
      const compose = launch.container?.compose
      return compose ? [compose.imageId, compose.content] : [launch.container ? launch.entry : launch.content]
    })
    const stopped = latestVersions(home).find(({ component }) => component === resource.component)
    if (applied[0]) ran[name] = fingerprintOf(runningCode, applied[0].launch.environment)
    else if (stopped && !container) ran[name] = fingerprintOf([stopped.content], environment)
  }
  revisions.extend(job.id, { parts: { ...wanted, ...ran }, maySign: false })
  return beyondBaseline(job.id, wanted, revisions)
}

function beyondBaseline(id: string, parts: Parts, revisions: RevisionRecord): Parts {
  return Object.fromEntries(Object.entries(parts).filter(([name, one]) => revisions.baselineOf(id).parts[name] !== one))
}

function partsIn(variables: Readonly<Record<string, string>> | undefined): Parts {
  return Object.fromEntries(variables?.[revisionVariable]?.split(' ').map((word) => word.split('@')) ?? [])
}

function withParts(resource: Resource, added: Parts): Resource {
  if (Object.keys(added).length === 0) return resource
  const set = resource.body as ProcessSet
  const words = Object.entries({ ...partsIn(set.environment), ...added }).map((part) => part.join('@'))
  const body = { ...set, environment: { ...set.environment, [revisionVariable]: words.toSorted().join(' ') } }
  return { ...resource, body, digest: digestOf(body) }
}

/**
 * The stored values that belong to the revision of a resource, by the name of the secret. The others come from their sources.
 * A signer never gets an earlier value back, because that key may run elsewhere by now.
 */
export function valuesOfRevision(
  resource: Resource,
  { home, revisions }: RevisionContext,
): ReadonlyMap<string, string> {
  const set = processSetOf(resource)
  if (set.secrets.length === 0 || hasOutputs(set)) return new Map()
  const baseline = revisions.baselineOf(resource.id)
  const parts = { ...baseline.parts, ...partsIn(set.environment) }
  const running = readDesiredSet(home, resource.id)
  return new Map(
    set.secrets.flatMap((secret) => {
      const candidates = baseline.maySign ? [runningSecret(running, secret.name)] : storedSecrets(home, secret.name)
      const value = candidates.find((one) => one && parts[partOf(secret)]?.startsWith(revisions.fingerprint(one)))
      return value === undefined ? [] : [[secret.name, value] as const]
    }),
  )
}

/** Whether the revision of a resource has this value of a secret. */
export function hasSecretValue(
  resource: Resource,
  { secret, value }: { readonly secret: ProcessSecret; readonly value: string },
  revisions: RevisionRecord,
): boolean {
  const { secrets, environment } = processSetOf(resource)
  const parts = { ...revisions.baselineOf(resource.id).parts, ...partsIn(environment) }
  const isDeclared = secrets.some((one) => partOf(one) === partOf(secret))
  return isDeclared && (parts[partOf(secret)]?.startsWith(revisions.fingerprint(value)) ?? false)
}

/** Returns an earlier revision of a resource with the values of secrets that a later one has. */
export function withValuesOf(later: Resource, resource: Resource, context: RevisionContext): Resource {
  const { revisions } = context
  const set = resource.body as ProcessSet
  if (hasOutputs(set)) return resource
  const values = valuesOfRevision(later, context)
  const laterParts = { ...revisions.baselineOf(later.id).parts, ...partsIn(processSetOf(later).environment) }
  const parts = { ...partsIn(set.environment) }
  for (const secret of set.secrets.filter(({ source }) => source.from !== 'literal')) {
    const value = values.get(secret.name)
    const isFromSameSource = processSetOf(later).secrets.some((one) => partOf(one) === partOf(secret))
    const fingerprint = isFromSameSource ? laterParts[partOf(secret)] : value && revisions.fingerprint(value)
    if (fingerprint) parts[partOf(secret)] = fingerprint
  }
  const kept = beyondBaseline(resource.id, parts, revisions)
  if (digestOf(kept) === digestOf(beyondBaseline(resource.id, partsIn(set.environment), revisions))) return resource
  const { [revisionVariable]: _, ...environment } = set.environment
  const body = { ...set, environment }
  return withParts({ ...resource, body, digest: digestOf(body) }, kept)
}

/** Returns a plan's warnings about the interpreter and the secrets of a resource that a deploy has prepared. */
export function revisionWarnings(resource: Resource, options: ReviseOptions): readonly string[] {
  const { home, environment, missing } = options
  const set = processSetOf(resource)
  const running = readDesiredSet(home, resource.id)
  const { warning } = interpreterOf(set, running, environment['PATH']) ?? {}
  const isKept = hasOutputs(set) && missing === 'refuse' && running?.digest === resource.digest
  const clients = otherClients(resource, options).map(
    (name) =>
      `${resource.component} gets the ${name} that was installed since its last deploy. No rollback brings the former one back.`,
  )
  return [...clients, ...(warning ? [warning] : []), ...(isKept ? changedSecrets(home, resource, environment) : [])]
}

/** Warns once for each interpreter that programs keep, although the PATH of the command has another one. */
export function keptInterpreterWarnings(
  resources: readonly Resource[],
  { home, environment }: RevisionContext,
): readonly string[] {
  const kept = resources.flatMap((resource) => {
    const found = interpreterOf(processSetOf(resource), readDesiredSet(home, resource.id), environment['PATH'])
    return found?.ignored ? { ...resource, clause: `${found.file}, although your PATH has ${found.ignored}` } : []
  })
  return [...Map.groupBy(kept, ({ clause }) => clause)].map(([clause, programs]) => {
    const names = programs.map(({ component }) => component).join(', ')
    return `${names} ${programs.length === 1 ? 'keeps' : 'keep'} ${clause}. To change it, write that path in \`run\`, or run \`down\` and \`up\`.`
  })
}

/** Names the installed clients in which the revision of a resource differs from the one that runs. */
function otherClients(resource: Resource, { home, revisions }: RevisionContext): readonly string[] {
  const running = readDesiredSet(home, resource.id)?.applied[0]?.launch
  if (running === undefined) return []
  const partsOf = (variables: Parts) => ({ ...revisions.baselineOf(resource.id).parts, ...partsIn(variables) })
  return Object.entries(partsOf(processSetOf(resource).environment))
    .filter(
      ([name, fingerprint]) => name.startsWith(clientPrefix) && partsOf(running.environment)[name] !== fingerprint,
    )
    .map(([name]) => decodeURIComponent(name.slice(clientPrefix.length)))
}

/** Whether two revisions of a resource differ in their installed clients, and in nothing else. */
export function differOnlyInPrograms(one: Resource, other: Resource): boolean {
  const digestWithoutClients = (resource: Resource) => {
    const set = resource.body as ProcessSet
    const parts = Object.entries(partsIn(set.environment)).filter(([name]) => !name.startsWith(clientPrefix))
    return digestOf({ ...set, environment: { ...set.environment, [revisionVariable]: parts } })
  }
  return one.digest !== other.digest && digestWithoutClients(one) === digestWithoutClients(other)
}

/** Digests the revision of a resource without its files, its retries and the values of its secrets. */
export function digestOfSettings(resource: Resource): string {
  const { content: _, restart: __, ...set } = processSetOf(resource)
  const secrets = set.secrets.map(partOf)
  const parts = Object.entries(partsIn(set.environment)).filter(([name]) => !secrets.includes(name))
  return digestOf({ ...set, environment: { ...set.environment, [revisionVariable]: parts } })
}

/** Warns if a resource of the history has values of secrets, or installed clients, that were replaced since. */
export function returningValueWarnings(resource: Resource, context: RevisionContext): readonly string[] {
  const running = readDesiredSet(context.home, resource.id)
  if (!running?.applied[0]) return []
  const set = processSetOf(resource)
  const [wanted, present] = [partsIn(set.environment), partsIn(running.applied[0].launch.environment)]
  const stored = valuesOfRevision(resource, context)
  const clients = otherClients(resource, context).map(
    (name) => `${resource.component} does not get its former ${name} back, unless you install that.`,
  )
  return set.secrets
    .filter((secret) => wanted[partOf(secret)] !== present[partOf(secret)])
    .map(({ name }) =>
      stored.has(name)
        ? `${resource.component} gets the earlier value of ${name} again, so the new one is not in effect.`
        : `${resource.component} does not get the earlier value of ${name} back, but the one that its source has now.`,
    )
    .concat(clients)
}
