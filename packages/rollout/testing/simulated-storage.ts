import { CodedError } from '@windlass/errors/coded-error'
import type { FoundBackup } from '@windlass/target/volumes'

interface SimulatedBackup extends FoundBackup {
  /** `undefined` if it is damaged. */
  readonly rows: readonly number[] | undefined
}

/** The destination of copies, which several worlds may share. */
export class SimulatedDestination {
  readonly copies: SimulatedBackup[] = []
  /** The active cluster. */
  mark: string | undefined
  isReachable = true

  reach(): this {
    if (this.isReachable) return this
    throw new CodedError('CLUSTER_BACKUP_POD_FAILED', 'The copies cannot be reached.', { hint: 'Try again.' })
  }
}

/** The volumes of a world. The data of a volume is a list of numbers. */
export class SimulatedStorage {
  /** By the name of the volume. */
  readonly volumes = new Map<string, readonly number[]>()
  /** The volume of each claim. */
  readonly claims = new Map<string, string>()
  readonly snapshots: SimulatedBackup[] = []
  destination = new SimulatedDestination()
  #created = 0

  /** The volume of a claim. One that is missing is created empty, as for a replica that starts. */
  volumeOf(claim: string): string {
    const volume = this.claims.get(claim) ?? `volume-${++this.#created}`
    this.claims.set(claim, volume)
    if (!this.volumes.has(volume)) this.volumes.set(volume, [])
    return volume
  }

  deleteVolumesOf(component: string): void {
    for (const [claim, volume] of this.claims) {
      if (!claim.startsWith(`data-${component}-`)) continue
      this.claims.delete(claim)
      this.volumes.delete(volume)
    }
  }

  rowsOf(claim: string): readonly number[] {
    return this.volumes.get(this.volumeOf(claim)) ?? []
  }

  write(claim: string, row: number): void {
    this.volumes.set(this.volumeOf(claim), [...this.rowsOf(claim), row])
  }
}
