import { AnnouncementCheck } from '../src/analyse/announcements/announcement-check.ts'
import type { OwnEntry } from '../src/analyse/own-addresses.ts'
import type { FeatureSubject } from '../src/read/features/feature-subject.ts'
import type { BlockSource } from '../src/read/sources/source.ts'
import { AnnouncementFile, type AnnouncementStore } from '../src/store/announcements.ts'
import { snapshotFiles } from '../src/store/snapshot-store.ts'

const node: BlockSource = { kind: 'node', name: 'node', state: { phase: 'reading' }, async *blocks() {} }

interface AnnouncingOptions {
  readonly directory: string
  readonly ownAddresses: readonly OwnEntry[]
  readonly now: () => number
  /** By default, the file in the directory. */
  readonly store?: AnnouncementStore
}

/** Starts the part of a detector that takes announcements, and compares the transactions of a node with them. */
export async function startAnnouncing({ directory, ownAddresses, now, store: given }: AnnouncingOptions) {
  const { signal } = new AbortController()
  const store = given ?? (await AnnouncementFile.open(directory, now))
  const files = snapshotFiles({ directory })
  const check = new AnnouncementCheck({ ownAddresses, store, snapshots: { kafka: files, node: files }, now })
  await check.start(node, signal)
  return {
    check,
    announce: ({ transaction: { from, nonce = 0n, to, valueWei, input = '0x' } }: FeatureSubject) =>
      store.announce({ from, nonce, to, valueWei, input }),
    async mark(subject: FeatureSubject): Promise<FeatureSubject> {
      const batch = { subjects: [subject], dropped: [], position: {}, commit: async () => {} }
      return (await check.mark(node, batch, signal)).subjects[0] as FeatureSubject
    },
  }
}
