/** A CometBFT validator key on disk, with the facts of the node home around it. */
export interface VoterFile {
  /** The consensus address in hex. */
  readonly id: string
  /** Whether the node's configuration names this file, as opposed to a backup beside it. */
  readonly isConfigured: boolean
  /** Whether the node's configuration names a remote signer. */
  readonly hasRemoteSigner?: boolean | undefined
  /** It is undefined if the vote file cannot be read. */
  readonly lastVoteHeight?: number | undefined
  /** The chain ID of the genesis file. */
  readonly network?: string | undefined
  readonly genesisAtMs?: number | undefined
}
