/** Named JSON documents stored with the release: history and journal. A write is atomic and survives `kill -9`. */
export interface RecordStore {
  /** With `isWrittenUnderLock`, the holder of the lock may get cached names. */
  list(options: {
    readonly prefix: string
    readonly isWrittenUnderLock?: boolean
    readonly signal: AbortSignal
  }): Promise<readonly string[]>
  /** `undefined` if there is no such record. With `isWrittenUnderLock`, the holder of the lock may get a cached value. */
  read(options: {
    readonly name: string
    readonly isWrittenUnderLock?: boolean
    readonly signal: AbortSignal
  }): Promise<unknown>
  write(options: { readonly name: string; readonly value: unknown; readonly signal: AbortSignal }): Promise<void>
  remove(options: { readonly name: string; readonly signal: AbortSignal }): Promise<void>
  /** Keeps the bytes of a record that is about to be replaced. A store that cannot read damaged bytes omits this. */
  copyDamaged?(name: string): void
  /** Throws `ROLLOUT_LATER_FORMAT` if a file that the target keeps beside these records has a later format. */
  refuseLaterFiles?(): void
}
