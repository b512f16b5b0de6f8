import { hiddenValues } from '@windlass/interfaces/container-settings'
import { firstListed } from '@windlass/interfaces/wording'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { comparableDescription } from '@windlass/stack/without-folders'
import type { RecordStore } from '@windlass/target/record-store'
import { objectBody } from '@windlass/target/resource-body'
import { fieldDifference } from '../../plan/field-difference.ts'
import type { FieldChange, ReleasePurpose } from '../../plan/plan.ts'
import { masked } from '../../plan/secrets.ts'
import { intentText, readUsableReleases } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'

/** The releases that the same deploy has made so far. */
function earlierParts(intent: ReleasePurpose, releases: readonly Release[]): readonly Release[] {
  const part = releases.find(({ number }) => intent.kind === 'deploy' && number === intent.completes)
  return part ? [part, ...earlierParts(part.intent, releases)] : []
}

/** Number of earlier good releases that a description is compared with. */
const comparedReleases = 4
const shownFields = 3

/**
 * Warns of each release whose changes a new description takes back, as an older copy of the stack file does, or one that
 * does not know of `windlass scale`.
 */
export async function takenBackWarnings(options: {
  readonly records: RecordStore
  readonly signal: AbortSignal
  readonly running: Release
  readonly description: Stack | undefined
  readonly intent: ReleasePurpose
  /** Only releases of these kinds are named. */
  readonly kinds?: readonly ReleasePurpose['kind'][] | undefined
  /** The holder of the lock. Deploys by the same person are not named, because that person's files contained them. */
  readonly holder?: string | undefined
}): Promise<readonly string[]> {
  const { running, description } = options
  const changes = new Map(settingChanges({ from: running.description, to: description }).map((one) => [one.path, one]))
  if (running.description === undefined || changes.size === 0) return []
  const { releases } = await readUsableReleases({ ...options, good: comparedReleases })
  const good = releases.filter(({ status, number }) => status === 'deployed' && number <= running.number)
  const own = earlierParts(options.intent, releases)
  return good.toReversed().flatMap((release, index, newestFirst) => {
    const before = newestFirst[index + 1]
    if (before === undefined || before.description === undefined || own.includes(release)) return []
    // Masked values can look alike although they differ.
    const differing = new Set(settingChanges({ from: before.description, to: description }).map(({ path }) => path))
    const fields = settingChanges({ from: before.description, to: release.description })
      .filter(({ path, from }) => changes.has(path) && changes.get(path)?.to === from)
      .filter(({ from, to }) => !isHidden(from) && !isHidden(to))
      .filter(({ path, from }) => !(from?.includes(masked) && differing.has(path)))
      .filter((field) => !isInOtherItem(field, differing))
      .map(({ path }) => path)
      // Jobs write their outputs, which say nothing about the age of the stack file.
      .filter((path) => !/^outputs\b/.test(path))
      // An upgrade is meant to be removed once it is done.
      .filter((path) => !/^components\.[^.]+\.upgrade\b/.test(path))
    for (const path of fields) changes.delete(path)
    if (fields.length === 0 || options.kinds?.includes(release.intent.kind) === false) return []
    const by = authorOf(release.by)
    if (release.intent.kind === 'deploy' && by === authorOf(options.holder ?? '')) return []
    const names = firstListed(fields.map(fieldName), shownFields)
    return `This takes back what release ${release.number} changed (${intentText(release)}, by ${by}): ${names}.`
  })
}

/** Returns the user and the host in the name of a lock's holder. */
function authorOf(holder: string): string {
  return holder.replace(/^windlass .+? by | \(process \d+\)$/g, '')
}

/** Names a field of a chart or of manifests by its object, because the stack file has no list of these objects. */
function fieldName(path: string): string {
  const [, encoded, field] = /^components\.[^.]+\.objects\[0x(\w+)\](?:\.(.+))?$/.exec(path) ?? []
  if (encoded === undefined) return path
  const object = Buffer.from(encoded, 'hex').toString()
  return field === undefined ? `the ${object}` : `${field} of the ${object}`
}

/** Whether a field belongs to an item of a list, such as a mount, that does not return to its earlier value as a whole. */
function isInOtherItem({ path, from }: FieldChange, differing: ReadonlySet<string>): boolean {
  // Items are known by their names, so a replaced one looks like a removal beside an addition.
  const isRemoved = from === undefined && path.endsWith(']')
  const scope = isRemoved ? path.slice(0, path.lastIndexOf('[') + 1) : /^.*\[\d+\]\./.exec(path)?.[0]
  return scope !== undefined && [...differing].some((other) => other.startsWith(scope))
}

/** A secret or a value from a file of variables says nothing about the age of the stack file. */
function isHidden(value = ''): boolean {
  return value === masked || value.search(hiddenValues) >= 0
}

function settingChanges({
  from,
  to,
}: {
  readonly from: Stack | undefined
  readonly to: Stack | undefined
}): readonly FieldChange[] {
  return fieldDifference({
    from: withNamedObjects(comparableDescription(from)),
    to: withNamedObjects(comparableDescription(to)),
  })
}

/**
 * Gives each object of a chart or of manifests a `name`, so that it is compared with itself when others come or go. The name is
 * encoded, because one like `api-token` would mask all fields of its object.
 */
function withNamedObjects(description: Stack | undefined): unknown {
  const copy = structuredClone(description)
  for (const object of Object.values(componentsIn(copy)).flatMap(({ objects = [] }) => objects)) {
    const { kind, metadata } = objectBody(object)
    Object.assign(object, { name: `0x${Buffer.from(`${kind} ${metadata?.name}`).toString('hex')}` })
  }
  return copy
}
