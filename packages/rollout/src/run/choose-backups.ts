import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { BackupPlace } from '@windlass/target/drill'
import type { Target, Volumes } from '@windlass/target/target'
import {
  type BackedUpComponent,
  type FoundBackup,
  type ListRequest,
  newerFormat,
  otherMachine,
} from '@windlass/target/volumes'

/** Limits the backups to choose from. */
export interface BackupChoice {
  readonly sinceMs?: number | undefined
  readonly atMs?: number | undefined
  readonly from?: BackupPlace | undefined
  readonly formerName?: string | undefined
  /** The host name of the server that took them. */
  readonly machine?: string | undefined
}

/**
 * One component, one replica of it (`database-0`), a compose service that is a node of a chain, or without `name` all components. Throws `CLUSTER_NO_BACKUP` if there
 * is none of this name with backups.
 */
export function chooseBackedUp(
  all: readonly BackedUpComponent[],
  name: string | undefined,
): readonly BackedUpComponent[] {
  const whole = all.filter(({ component }) => name === undefined || component === name)
  if (whole.length > 0) return whole
  for (const backedUp of all) {
    const replicas = backedUp.replicas.filter(
      (one) =>
        `${backedUp.component}-${one.ordinal}` === name || one.name === name || one.name.replace(/-\d+$/, '') === name,
    )
    if (replicas.length > 0) return [{ ...backedUp, replicas }]
  }
  const owner = all.find(({ component }) => component === /^(.+)-\d+$/.exec(name ?? '')?.[1])
  if (owner !== undefined) {
    const names = [owner.component, ...owner.replicas.map(({ ordinal }) => `${owner.component}-${ordinal}`)]
    throw new CodedError('CLUSTER_NO_BACKUP', `There is no replica ${name}.`, {
      hint: `Choose one of ${names.join(', ')}.`,
    })
  }
  const known = all.map(({ component }) => component).join(', ')
  const remedy =
    known === ''
      ? 'Add `backup` to a component with a volume, or `backups` to a compose project, manifests or a chart, and deploy it. In a standby, name the active cluster with --env.'
      : `Choose one of ${known}.`
  throw new CodedError('CLUSTER_NO_BACKUP', `${name ?? 'The release'} has no backups that Windlass can read.`, {
    hint: `${remedy} Archives of other programs are restored with these programs.`,
  })
}

/** The places to look in. Throws `CLUSTER_NO_BACKUP` if copies are wanted of a component without any. */
export function placesToSearch(
  { component, places }: BackedUpComponent,
  { from }: BackupChoice,
): readonly BackupPlace[] {
  if (from === 'copy' && !places.includes(from))
    throw new CodedError('CLUSTER_NO_BACKUP', `${component} has no copies outside the cluster.`, {
      hint: 'Add `copies` to its backup, and deploy it.',
    })
  return from === undefined ? places : [from]
}

/** Throws `CLUSTER_NO_BACKUP` if snapshots are wanted of a component that takes none, and has none of an earlier method. */
export function requireSnapshots(
  { component, places }: Pick<BackedUpComponent, 'component' | 'places'>,
  { from }: BackupChoice,
  found: readonly FoundBackup[],
): void {
  if (from === 'snapshot' && !places.includes(from) && found.length === 0)
    throw new CodedError('CLUSTER_NO_BACKUP', `${component} has no snapshots.`, {
      hint: 'Its backup takes none. Restore it without --from.',
    })
}

/** All backups in these places. A place that cannot be read may have the newest one, so that is an error. */
export async function findBackups(
  volumes: Volumes,
  places: readonly BackupPlace[],
  request: Omit<ListRequest, 'from'>,
): Promise<readonly FoundBackup[]> {
  const found: FoundBackup[] = []
  for (const from of places) {
    try {
      found.push(...(await volumes.listBackups({ ...request, from })))
    } catch (cause) {
      if (from === places[0] || !isCodedError(cause)) throw cause
      const hint = `A newer backup may be there. Correct the cause, or pass --from ${places[0]} to do without it.`
      throw new CodedError(cause.code, cause.message, { hint, cause })
    }
  }
  return found
}

/**
 * The newest usable backup of each claim, wherever it is. Of two with the same time the earlier one in `found` wins,
 * which is restored faster. Pure. Throws `CLUSTER_NO_BACKUP`.
 */
export function newestBackups(
  found: readonly FoundBackup[],
  claims: readonly string[],
  choice: BackupChoice,
): readonly FoundBackup[] {
  const { atMs = Number.POSITIVE_INFINITY } = choice
  const { own, inTime, whole } = candidatesOf(found, claims, choice)
  const chosen = claims.flatMap(
    (claim) =>
      ofOneMachine(
        whole.filter((backup) => backup.claim === claim),
        choice,
      )[0] ?? [],
  )
  if (chosen.length === claims.length && chosen.every(({ problem }) => problem === undefined)) return chosen

  const timeOf = (backup: FoundBackup) => new Date(backup.atMs).toISOString()
  const bad = [...chosen, ...inTime].find(({ problem }) => problem !== undefined)
  const why = bad ? ` The ${bad.from} of ${timeOf(bad)} is refused: ${bad.problem}.` : ''
  const lacking = claims.filter((claim) => !chosen.some((one) => one.claim === claim && one.problem === undefined))
  const oldest = own.findLast(({ claim, problem }) => problem === undefined && lacking.includes(claim))
  const remedy =
    oldest === undefined
      ? lacking.length < claims.length
        ? 'Restore the other replicas one by one, by their names.'
        : 'If the component had another name, pass that to --former-name.'
      : oldest.atMs > atMs
        ? `The oldest is of ${timeOf(oldest)}.`
        : '--at chooses an earlier one.'
  throw new CodedError(
    'CLUSTER_NO_BACKUP',
    `There is no usable backup of ${lacking.join(', ')}.${why} Nothing was changed.`,
    {
      hint: `\`windlass backup list\` shows all backups. ${remedy}`,
    },
  )
}

/** The claims that have no complete backup within a choice. Pure. Throws `CLUSTER_NO_BACKUP` for an unknown machine. */
export function claimsWithoutBackup(
  found: readonly FoundBackup[],
  claims: readonly string[],
  choice: BackupChoice,
): readonly string[] {
  const { whole } = candidatesOf(found, claims, choice)
  return claims.filter((claim) => !whole.some((backup) => backup.claim === claim))
}

/** Narrows backups to those of these claims, then to the chosen time, and then to complete ones. The newest are first. */
function candidatesOf(found: readonly FoundBackup[], claims: readonly string[], choice: BackupChoice) {
  const { sinceMs = 0, atMs = Number.POSITIVE_INFINITY } = choice
  const own = ofNamedMachine(found, choice.machine)
    .filter(({ claim }) => claims.includes(claim))
    .toSorted((one, other) => other.atMs - one.atMs)
  const inTime = own.filter((backup) => backup.atMs >= sinceMs && backup.atMs <= atMs)
  // Passing over a complete backup of this release would silently lose data.
  const whole = inTime.filter(({ problem }) => [undefined, newerFormat, otherMachine].includes(problem))
  return { own, inTime, whole }
}

/** The volumes of a target. Throws `ROLLOUT_NO_VOLUMES` if it keeps no backups. */
export function volumesOf({ volumes, description }: Target): Volumes {
  if (volumes !== undefined) return volumes
  throw new CodedError('ROLLOUT_NO_VOLUMES', `There are no backups on ${description}.`, {
    hint: 'Name a stack file and an environment on a cluster with --file and --env.',
  })
}

/** Limits backups to those of the machine that the user has named, if any. Pure. Throws `CLUSTER_NO_BACKUP`. */
function ofNamedMachine(backups: readonly FoundBackup[], machine: string | undefined): readonly FoundBackup[] {
  if (machine === undefined) return backups
  const named = backups.filter((backup) => backup.machine === machine)
  if (named.length > 0) return named.map(accepted)
  const known = [...new Set(backups.flatMap((backup) => backup.machine ?? []))]
  throw new CodedError('CLUSTER_NO_BACKUP', `There is no copy from the machine ${machine}. Nothing was changed.`, {
    hint: known.length > 0 ? `Choose one of ${known.join(', ')}.` : 'No backup names a machine. Leave out --machine.',
  })
}

/**
 * Limits the complete backups of one replica to those of one machine: this one, or else the only machine
 * that this one can have replaced. Pure. Throws `CLUSTER_NO_BACKUP` if the user must choose.
 */
function ofOneMachine(
  backups: readonly FoundBackup[],
  { sinceMs }: { readonly sinceMs?: number | undefined },
): readonly FoundBackup[] {
  const own = backups.filter(({ isForeign }) => !isForeign)
  if (own.length > 0 || backups.length === 0) return own
  const machines = [...new Set(backups.map((backup) => backup.machine))]
  // A rollback asks for the very backup that this machine took, perhaps under an earlier name.
  const isNeighbour = sinceMs === undefined && backups.some(({ problem }) => problem === otherMachine)
  if (machines.length === 1 && !isNeighbour) return backups.map(accepted)
  const others =
    machines.length > 1
      ? `Several other machines have one: ${machines.join(', ')}.`
      : `The machine ${machines[0]} has one, but has written copies since this one was set up.`
  throw new CodedError('CLUSTER_NO_BACKUP', `This machine has no suitable copy of ${backups[0]?.claim}. ${others}`, {
    hint: `Nothing was changed. To restore the data of another machine, add ${machines.map((name) => `--machine ${name}`).join(' or ')}.`,
  })
}

function accepted(backup: FoundBackup): FoundBackup {
  return backup.problem === otherMachine ? { ...backup, problem: undefined } : backup
}
