import { setTimeout as delay } from 'node:timers/promises'
import { homeAt } from '../files/home.ts'
import { isRunning } from '../processes/process-identity.ts'
import { chainHeadIn } from '../state/chain-head.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { type Rescue, rescueOf, vanishedHeadOf } from '../state/held-data.ts'
import { readSetStatus } from '../state/set-status.ts'

export interface DeletedLedger {
  readonly replica: string
  /** Whether the node still has the deleted files open. */
  readonly isOpen: boolean
  readonly rescue: Rescue | undefined
}

/** Whether the end of the node would destroy what may be the last copy of its chain. */
export const isUnsaved = ({ isOpen, rescue }: DeletedLedger) => isOpen && rescue?.restoreCommand === undefined

/** A node that writes nothing for this long has failed to save its chain. */
const idleMs = 10_000
const pollMs = 200

/**
 * Returns those of Windlass's own nodes in the home at `root` whose ledger has vanished, and whose blocks no sibling has, once none
 * is saving its chain any more. `names` are components or replicas; without any, it looks at all.
 */
export async function awaitDeletedLedgers(
  root: string,
  names: readonly string[],
  { onWait, signal }: { readonly onWait: (replica: string) => void; readonly signal: AbortSignal },
): Promise<readonly DeletedLedger[]> {
  const startMs = Date.now()
  for (let isFirst = true; ; isFirst = false) {
    const found = findDeletedLedgers(root, names)
    const saving = found.filter(
      (one) => isUnsaved(one) && Date.now() - Math.max(startMs, one.rescue?.writtenAtMs ?? 0) < idleMs,
    )
    if (saving.length === 0) return found
    if (isFirst) for (const { replica } of saving) onWait(replica)
    await delay(pollMs, undefined, { signal })
  }
}

function findDeletedLedgers(root: string, names: readonly string[]): readonly DeletedLedger[] {
  const home = homeAt(root)
  return readDesiredSets(home).flatMap(({ id, component, replicas }) =>
    replicas.flatMap(({ name, launch: { dataDirectory } }) => {
      if (names.length > 0 && !names.includes(component) && !names.includes(name)) return []
      const head = vanishedHeadOf(home, name, dataDirectory)
      if (head === undefined) return []
      if (replicas.some(({ launch }) => (chainHeadIn(launch.dataDirectory)?.height ?? 0) >= head.height)) return []
      const process = readSetStatus(home, id)?.replicas.find((one) => one.name === name)?.process
      const isOpen = process ? isRunning(process) : false
      return { replica: name, isOpen, rescue: rescueOf(home, name, dataDirectory) }
    }),
  )
}
