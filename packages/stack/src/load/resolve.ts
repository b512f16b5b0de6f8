import { resolve } from 'node:path'
import { defaultDeadlineSeconds } from '@windlass/interfaces/job-deadline'
import { checkSystem } from '../checks/check-system.ts'
import type { System } from '../checks/system.ts'
import { type Component, type ComponentKind, componentSchemas, isComponentKind } from '../component.ts'
import { customChainDefaults } from '../components/custom-chain.ts'
import { postgresDefaults } from '../components/database.ts'
import { ethereumDefaults } from '../components/ethereum.ts'
import { defaultBackupImage } from '../components/settings/backup.ts'
import { jobsUsedBy } from '../derived/job-outputs.ts'
import { type Draft, draftOf } from '../draft.ts'
import type { StackTarget } from '../environment.ts'
import { alternatives, type StackFinding } from '../finding.ts'
import { isRecord, valueAt } from '../path.ts'
import { builtinPrograms, isBuiltinProgram } from '../program.ts'
import { imagesOf } from '../references.ts'
import { imageOfBackups, imageOfBuild, isBuilt, takesBuild } from '../registry.ts'
import { schemaFindings } from '../schema-findings.ts'
import type { Elsewhere } from '../stack.ts'
import { settle } from './settle.ts'

/**
 * JSON-RPC calls per second from one client on a local target.
 *
 * All local clients share the loopback address: a limit meant for a single external client would starve traffic,
 * detector and gates together.
 */
const localRateLimitPerSecond = 100_000

/** The raw components of one environment, with overrides merged. */
interface UnresolvedSystem extends Omit<System, 'elsewhere' | 'names' | 'disabled' | 'drafts'> {
  readonly elsewhere?: Elsewhere | undefined
  /** Replacements of images, by reference or prefix. */
  readonly images: Readonly<Record<string, string>>
  readonly components: Readonly<Record<string, unknown>>
  /** Disabled components that an earlier resolution has already removed. */
  readonly omitted?: readonly string[]
  /** Base directory of relative paths. */
  readonly directory: string
}

interface Resolution {
  /** Complete if no finding is an error. */
  readonly components: Readonly<Record<string, Component>>
  readonly findings: readonly StackFinding[]
}

/** Applies defaults to the components of one environment and runs all schema and semantic checks at once. */
export function resolveComponents(unresolved: UnresolvedSystem): Resolution {
  const { elsewhere = {}, target, images, directory } = unresolved
  const exists = (path: string) => unresolved.exists(resolve(directory, path))
  const findings: StackFinding[] = []
  const drafts = new Map<string, Draft>()
  const disabled = new Set(unresolved.omitted)
  for (const [name, written] of Object.entries(unresolved.components)) {
    const path = ['components', name]
    const kind = isRecord(written) ? written['kind'] : undefined
    if (!isRecord(written) || !isComponentKind(kind)) {
      findings.push(kindFinding(path, written, kind))
      continue
    }
    const buildsBackupImage = target !== 'local' && unresolved.hasRegistry
    const value = withDefaults(kind, buildsBackupImage ? withBackupImage(written, images) : written, target)
    findings.push(...schemaFindings(componentSchemas[kind], value, path).map((one) => explainImage(one, value, target)))
    const draft = replaceImages(draftOf(kind, value), images)
    if (draft.enabled === false) disabled.add(name)
    else drafts.set(name, draft)
  }
  // A component waits for the jobs whose outputs it uses.
  for (const [name, draft] of drafts) {
    const jobs = jobsUsedBy(draft, (job) => drafts.get(job)).filter((job) => !draft.needs?.includes(job))
    if (jobs.length > 0) drafts.set(name, { ...draft, needs: [...(draft.needs ?? []), ...jobs] })
  }
  const names = new Set([...Object.keys(unresolved.components), ...disabled])
  const system: System = { ...unresolved, elsewhere, exists, names, disabled, drafts }
  findings.push(...checkSystem(system))
  const complete = findings.every(({ severity }) => severity === 'warning') ? [...drafts] : []
  return {
    components: Object.fromEntries(complete.map(([name, draft]) => [name, settle(name, draft, system, directory)])),
    findings,
  }
}

/** Says how a program that runs on this machine gets its image for a cluster. */
function explainImage(finding: StackFinding, { run, image }: Fields, target: StackTarget | undefined): StackFinding {
  if (target === 'local' || run === undefined || image !== undefined) return finding
  if (finding.path.slice(2).join('.') !== 'image') return finding
  const hint = 'Write a Dockerfile for the program and add `build: DIRECTORY`, or set `image`.'
  return { ...finding, message: 'is missing, and `run` starts a program only on this machine', hint }
}

function kindFinding(path: readonly string[], written: unknown, kind: unknown): StackFinding {
  const kinds = Object.keys(componentSchemas)
  if (!isRecord(written))
    return {
      path,
      message: 'expected a component, which is a map of keys',
      hint: 'Give it a kind.',
      allowed: kinds,
    }
  return {
    path: [...path, 'kind'],
    message: kind === undefined ? 'is missing' : 'is not one of the allowed values',
    hint: 'Set the kind of the component.',
    ...alternatives(String(kind), kinds),
  }
}

/**
 * A component of `kind` as written, plus the defaults that its schema alone cannot provide: defaults that depend on the
 * target or the program, and the omitted resource sizes if only some are given.
 */
function withDefaults(kind: ComponentKind, written: Fields, target: StackTarget | undefined): Fields {
  const isBuiltHere = target !== 'local' && takesBuild(written) && written['build'] !== undefined
  const withImage = isBuiltHere ? fillIn(written, { image: imageOfBuild }) : written
  return fillIn(fillIn(withImage, defaultsOf(written, target)), sizesOf(kind, written))
}

/** A replacement of the default image counts as a choice. */
function withBackupImage(written: Fields, images: Readonly<Record<string, string>>): Fields {
  if (replacementOf(defaultBackupImage, images) !== defaultBackupImage) return written
  const built = { image: imageOfBackups }
  const { backups } = written
  if (isRecord(backups))
    return fillIn(written, { backups: Object.fromEntries(Object.keys(backups).map((key) => [key, built])) })
  const method = valueAt(written, ['backup', 'method'])
  return method === 'snapshot' || method === 'copy' ? fillIn(written, { backup: built }) : written
}

type Fields = Readonly<Record<string, unknown>>

function defaultsOf(value: Fields, target: StackTarget | undefined): Fields {
  const { kind, image } = value
  const clientDefaults = customChainDefaults(value, target === 'local') ?? ethereumDefaults(value, target === 'local')
  if (clientDefaults !== undefined) return clientDefaults
  if (kind === 'database' && value['preset'] === 'postgres') return postgresDefaults(value)
  if (kind === 'chain' && target === 'local') {
    const readiness = value['replicas'] === 1 ? { readiness: { minPeers: 0 } } : {}
    return { config: { rateLimitPerSecond: localRateLimitPerSecond, ...readiness } }
  }
  if (kind === 'job' && target !== 'local' && value['deadlineSeconds'] === defaultDeadlineSeconds)
    return { isDeadlineSet: true }
  if (isBuiltinProgram(image) && builtinPrograms[image].kind === kind) return builtinPrograms[image].defaults
  // What runs locally needs no image; the name tells what it is.
  const program = Array.isArray(value['run']) ? value['run'][0] : contextOf(value['build'])
  if (target === 'local' && program !== undefined) return { image: program }
  // A `run` that is no list is reported by itself, and not also as a missing image.
  return target === 'local' && value['run'] !== undefined ? { image: 'program' } : {}
}

/** The directory of a `build` as it is written. */
function contextOf(build: unknown): unknown {
  return isRecord(build) ? (build['context'] ?? '.') : build
}

function sizesOf(kind: ComponentKind, written: Fields): Fields {
  const { shape } = componentSchemas[kind]
  return 'resources' in shape && isRecord(written['resources']) ? { resources: shape.resources.parse(undefined) } : {}
}

function fillIn(written: Fields, defaults: Fields): Fields {
  const filled: Record<string, unknown> = { ...written }
  for (const [key, value] of Object.entries(defaults)) {
    const present = filled[key]
    if (!Object.hasOwn(written, key)) filled[key] = value
    else if (isRecord(present) && isRecord(value)) filled[key] = fillIn(present, value)
  }
  return filled
}

/**
 * Replaces the images of a component as configured for an environment. An exact reference takes precedence over a
 * prefix ending in `*`, and a longer prefix over a shorter one. A `*` in the replacement stands for the rest of the
 * reference; a replacement that starts with `@` is a digest, appended to the reference.
 */
function replaceImages<T extends object>(component: T, images: Readonly<Record<string, string>>): T {
  const replaced = structuredClone(component)
  for (const { path, image } of imagesOf(replaced)) {
    const holder = valueAt(replaced, path.slice(0, -1))
    if (isRecord(holder)) holder['image'] = replacementOf(image, images)
  }
  return replaced
}

function replacementOf(image: string, images: Readonly<Record<string, string>>): string {
  const exact = images[image]
  if (exact !== undefined) return exact.startsWith('@') ? `${image}${exact}` : exact
  const [longest] = Object.entries(images)
    .filter(([pattern]) => pattern.endsWith('*') && image.startsWith(pattern.slice(0, -1)))
    .toSorted(([a], [b]) => b.length - a.length)
  if (longest === undefined) return image
  const [pattern, replacement] = longest
  // A mirror of all images does not have those that a deploy builds.
  if (pattern === '*' && isBuilt(image)) return image
  return replacement.replace('*', image.slice(pattern.length - 1))
}
