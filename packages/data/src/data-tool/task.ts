/*
 * The data tool works on the files of a node. It runs where these files are: with the rights of the container engine on one
 * machine, and from its sources in a plain Node.js image in a cluster. So this folder imports no package.
 */

/**
 * The files that belong to one node. A pattern matches the end of a path, or the whole path if it starts with a slash, and `*`
 * stands for any part of a name.
 */
export interface NodeFiles {
  /** Keys, identity and settings. A directory counts with all that it contains. */
  readonly own: readonly string[]
  /** The file with the last vote. */
  readonly votes: readonly string[]
}

export interface Ownership {
  readonly mode: number
  readonly uid: number
  readonly gid: number
}

export interface UnpackTask {
  readonly kind: 'unpack'
  readonly url: string
  /** If this is set, the tool does not fetch `url`, but waits here until the command sends it the archive. */
  readonly listen?: { readonly path: string } | { readonly host: string; readonly port: number } | undefined
  readonly sha256?: string | undefined
  readonly to: string
  /** The directory below `to` that gets the entries. */
  readonly into?: string | undefined
  readonly stripComponents?: number | undefined
  readonly files: NodeFiles
}

export interface CopyTask {
  readonly kind: 'copy'
  readonly from: string
  readonly to: string
  readonly files: NodeFiles
}

/** Serves a directory as a tar archive, at the path `/TOKEN`. */
export interface ServeTask {
  readonly kind: 'serve'
  readonly from: string
  readonly port: number
  readonly token: string
  readonly files: NodeFiles
}

/** The files that a node takes along when it gets other data. */
export interface Carried {
  readonly files: NodeFiles
  /** Whether it must not start without its last vote. */
  readonly needsVote: boolean
  /** The data that it gets: that of another node, its own backup, or what it had before an exchange. */
  readonly onto: 'foreign' | 'backup' | 'former'
}

export interface CarryTask extends Carried {
  readonly kind: 'carry'
  /** Each directory of the node, which may be missing, and its successor. Both are the same for one that stays. */
  readonly directories: readonly { readonly from: string; readonly to: string }[]
}

/** These tasks work on the present data of one node. The target adds where that is. */
export type NodeDataTask =
  | { readonly kind: 'survey'; readonly files: NodeFiles }
  /** `heightFile` is a file of that directory which begins with a height in eight bytes. */
  | { readonly kind: 'measure'; readonly name: string; readonly heightFile?: string | undefined }
  /** Leaves a small file for the node. */
  | { readonly kind: 'write'; readonly name: string; readonly text: string }
  | {
      readonly kind: 'reset'
      readonly name: string
      readonly how: 'keep' | 'delete' | 'undo'
      readonly files: NodeFiles
    }

export interface NodeDataPlace {
  readonly directory: string
  /** A compose service may keep its vote on one of these other mounts. */
  readonly others?: readonly string[] | undefined
}

/** A survey describes the data of a node, or of a source. */
export interface Survey {
  /** These directories contain chain data. Each comes after its parent. */
  readonly directories: readonly string[]
  /** These files lie beside the directories, and are not the node's own. The list is omitted if it is empty or long. */
  readonly looseFiles?: readonly string[] | undefined
  readonly hasVote: boolean
}

/** Two fingerprints have different digests if a file was written, created or deleted between them. */
export interface Fingerprint {
  readonly digest: string
  /** The file that was written last. */
  readonly newest: { readonly path: string; readonly mtimeMs: number }
  /** The earliest time at which one of the files was created or last written. */
  readonly oldestMs: number
}

export type DataTask =
  | (NodeDataTask & NodeDataPlace)
  | UnpackTask
  | CopyTask
  | ServeTask
  | CarryTask
  | { readonly kind: 'fingerprint'; readonly directories: readonly string[] }
  | { readonly kind: 'read-ownership'; readonly directories: readonly string[] }
  | { readonly kind: 'set-ownership'; readonly directory: string; readonly ownership: Ownership }
  | { readonly kind: 'delete'; readonly directory: string }

/** The last line that the tool prints, as JSON. The lines before it are its progress. */
export interface DataResult {
  readonly problem?: { readonly message: string; readonly hint: string }
  readonly lacksVote?: boolean
  readonly survey?: Survey
  /** The digest of the archive that has arrived. */
  readonly sha256?: string
  /** The size of a directory, the free space beside it, and whether a reset has kept an earlier version of it. */
  readonly measure?: {
    readonly bytes: number
    readonly freeBytes: number
    readonly hasKept: boolean
    /** The height in its `heightFile`, and the highest of its earlier versions. */
    readonly height?: number | undefined
    readonly keptHeight?: number | undefined
  }
  readonly fingerprint?: Fingerprint
  readonly ownerships?: readonly Ownership[]
}

export type Report = (progress: string) => void

/** A failure with a remedy. The caller of the tool gives it a code. */
export class DataProblem extends Error {
  readonly hint: string

  constructor(message: string, hint: string) {
    super(message)
    this.hint = hint
  }
}

export function damagedArchive(reason: string): DataProblem {
  return new DataProblem(
    `The archive cannot be unpacked: ${reason}.`,
    'Download it again, or use another one. It must be a complete tar archive, plain or compressed with gzip, zstd or lz4.',
  )
}

export function sizeText(bytes: number): string {
  return bytes < 2 ** 30 ? `${Math.ceil(bytes / 2 ** 20)} MiB` : `${(bytes / 2 ** 30).toFixed(1)} GiB`
}
