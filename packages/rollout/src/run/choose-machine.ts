import { CodedError } from '@windlass/errors/coded-error'
import { type FoundBackup, otherMachine } from '@windlass/target/volumes'

/** Limits backups to those of the machine that the user has named, if any. Pure. Throws `CLUSTER_NO_BACKUP`. */
export function ofNamedMachine(backups: readonly FoundBackup[], machine: string | undefined): readonly FoundBackup[] {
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
export function ofOneMachine(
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
