import type { Unverified } from '@windlass/facts/gate-state'
import type { FoundBackup } from '@windlass/target/volumes'

type Copy = Pick<FoundBackup, 'claim' | 'consistency'>

/** Lists the copies whose files changed while they were read. No gate or check can show that their data is intact. */
export function unverifiedCopies(copies: readonly Copy[]): readonly Unverified[] {
  return copies
    .filter(({ consistency }) => consistency === 'changed')
    .map(({ claim }) => ({
      what: `the files of ${claim} changed while they were copied, so the restored data may be corrupt`,
      command: 'windlass backup list',
      kind: 'restored-data',
    }))
}

/** Notes the copies whose files were not compared, which leave a verdict as it is. */
export function uncheckedCopyNotes(copies: readonly Copy[]): readonly string[] {
  return copies
    .filter(({ consistency }) => consistency === 'unchecked')
    .map(
      ({ claim }) =>
        `an earlier version took this copy of ${claim}, and did not check whether its files changed meanwhile`,
    )
}
