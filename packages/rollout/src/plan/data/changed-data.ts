import { componentsIn } from '@windlass/stack/stored-stack'
import { processBody } from '@windlass/target/resource-body'
import { isProcessSet } from '@windlass/target/resource-id'
import type { DescribedRelease } from '../../store/described-release.ts'
import { chainGateOf } from '../chain-gate.ts'
import type { Operation } from '../plan.ts'
import { changedMigrators, type Migrator, migratorsOf } from './may-migrate.ts'
import { isRepeatedMigration } from './repeated-migration.ts'

/** A plan may change the data of a component so that the running programs cannot read it. */
export interface DataChange {
  readonly why: string
  /** Whether a migration is likely enough for a backup that stops replicas. */
  readonly isLikely: boolean
  /** Whether a user should hear that the component has no backups. Many volumes of compose hold only caches. */
  readonly deservesBackup: boolean
  /** Whether the only cause is a migration that has already run with the same build and settings. */
  readonly isRepeat?: boolean
  /** The workloads that may change the data. The component itself may be among them. */
  readonly migrators: readonly Migrator[]
}

type Cause = Omit<DataChange, 'migrators'>

const otherProgram = 'another image, command or variable may change its data'

/** Says whose data the operations of a release may change. The keys are the names of components in `wanted`. Pure. */
export function changedData(
  wanted: DescribedRelease,
  running: DescribedRelease,
  operations: readonly Operation[],
): ReadonlyMap<string, DataChange> {
  const changed = new Set(changedMigrators(wanted, running).map(({ resource }) => resource.id))
  const changes = new Map<string, DataChange>()
  for (const [id, migrator] of migratorsOf(wanted)) {
    const starts = operations.filter((operation) => operation.resource === id && startsProgram(operation))
    const hasNewCode =
      starts.some(({ difference }) => difference.some(({ path }) => path.startsWith('file '))) ||
      hasOtherCode(migrator.resource, running)
    if (starts.length === 0 || !(changed.has(id) || hasNewCode || migrator.kind === 'job')) continue
    const { component } = migrator.resource
    const own = migrator.hasOwnData ? ownChange(migrator, starts, { wanted, running }) : undefined
    const migratorsOfData = (name: string) => [...(changes.get(name)?.migrators ?? []), migrator]
    if (own)
      changes.set(component, {
        ...(changes.get(component) ?? own),
        isRepeat: false,
        migrators: migratorsOfData(component),
      })
    const repeats = migrator.kind === 'job' && isRepeatedMigration(migrator.resource, running.rendered)
    for (const other of migrator.others) {
      const isRepeat = repeats && changes.get(other)?.isRepeat !== false
      changes.set(other, {
        ...likely(`${component} may migrate its data`),
        isRepeat,
        migrators: migratorsOfData(other),
      })
    }
  }
  return changes
}

/** Whether an operation starts a program. A release that continues a failed one may only replace replicas, and apply nothing. */
export function startsProgram(operation: Operation): boolean {
  return operation.kind === 'replace-replica' || (operation.kind === 'apply' && !operation.hasRun)
}

/** After `down`, a plan lists no changed files. */
function hasOtherCode({ id, body }: Migrator['resource'], { rendered }: DescribedRelease): boolean {
  const before = rendered.resources.find((one) => one.id === id)
  return before !== undefined && processBody(before.body).content !== processBody(body).content
}

function ownChange(
  { kind, resource }: Migrator,
  starts: readonly Operation[],
  { wanted, running }: Readonly<Record<'wanted' | 'running', DescribedRelease>>,
): Cause | undefined {
  const { rendered, description } = wanted
  if (kind === 'declared') return likely('its new version may migrate its data')
  if (kind !== 'chain')
    return kind === 'store' || isProcessSet(resource.id)
      ? { why: otherProgram, isLikely: false, deservesBackup: false }
      : undefined
  const { custom, source } = chainGateOf(rendered.workloads.find((one) => one.resource === resource.id)) ?? {}
  // Windlass's own node reads the data of its other versions.
  if (custom === undefined && source === undefined) return undefined
  const isDescribed = componentsIn(description)[resource.component]?.kind === 'chain'
  const [before, now] = [localClients(running, resource), localClients(wanted, resource)]
  const isReplacedInPlace = installedPrograms(running, resource) !== installedPrograms(wanted, resource)
  const hasOtherClient = isReplacedInPlace || (source === 'ethereum' && isProcessSet(resource.id) && before !== now)
  if (isDescribed && (hasOtherClient || starts.some(({ safety }) => safety === 'needs-snapshot')))
    return likely('its new client may convert the database')
  return { why: otherProgram, isLikely: false, deservesBackup: true }
}

/** On one machine, the program of an Ethereum node is a script. Its clients show in their commands and its code. */
function localClients({ rendered, description }: DescribedRelease, { id }: Migrator['resource']): string {
  const { component = '', body } = rendered.resources.find((one) => one.id === id) ?? {}
  const { run, beacon } = componentsIn(description)[component] ?? {}
  return JSON.stringify([run, beacon?.run, processBody(body).content])
}

/** The part of a local revision that stands for programs outside the project. */
function installedPrograms({ rendered }: DescribedRelease, { id }: Migrator['resource']): string | undefined {
  const { environment } = processBody(rendered.resources.find((one) => one.id === id)?.body)
  return environment?.WINDLASS_REVISION?.match(/program:\S+/g)?.join()
}

function likely(why: string): Cause {
  return { why, isLikely: true, deservesBackup: true }
}
