import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import { deleteCodeStore } from '../../code/code-store.ts'
import { closeRunDirectory, replicasInRunDirectories } from '../../code/run-directory.ts'
import { WrittenFiles } from '../../code/written-files.ts'
import { pruneEarlierCopies } from '../../conversions/code-copies.ts'
import { listDocuments, listFiles } from '../../files/atomic-file.ts'
import { directoryChanges } from '../../files/directory-changes.ts'
import { reserveOf } from '../../files/disk-reserve.ts'
import { removeGitMarker } from '../../files/git-protection.ts'
import { type Home, ignoreFileOf, setPrefix } from '../../files/home.ts'
import { damagedCopiesOf, sparesOf } from '../../files/record-file.ts'
import { removeImageTags } from '../../images/image-tags.ts'
import { deleteReleases } from '../../releases/prune-releases.ts'
import { removeUnit } from '../../server/systemd-unit.ts'
import { isStateFile } from '../../state/state-files.ts'
import { presentSupervisor } from '../../state/supervisor-claim.ts'
import { observeHome } from '../observe.ts'
import { deleteVolumes } from './delete-volumes.ts'

const supervisorLookMs = 100

/**
 * Deletes everything that Windlass created in a home, including data and history. Other files stay, and so do the
 * directories that contain them. Call it when nothing is applied any more and the lease has been released.
 *
 * Throws `LOCAL_STILL_RUNNING` if something runs.
 */
export async function removeHome(home: Home, signal: AbortSignal): Promise<void> {
  const { resources } = await observeHome(home, signal)
  const running = resources.map((resource) => resource.id)
  if (running.length > 0) {
    throw new CodedError('LOCAL_STILL_RUNNING', `${home.root} still runs ${running.join(', ')}.`, {
      hint: 'Stop it with `windlass down` first.',
    })
  }
  // The supervisor ends by itself when nothing is left to supervise.
  for await (const _ of directoryChanges([home.supervisor], supervisorLookMs, signal))
    if (presentSupervisor(home) === undefined) break
  signal.throwIfAborted()
  removeUnit(home)
  deleteOwn(join(home.lease, 'drill'))
  for (const replica of replicasInRunDirectories(home))
    closeRunDirectory(home, replica, { written: new WrittenFiles(home) })
  for (const id of listDocuments(home.volumes, setPrefix)) deleteVolumes(home, id)
  await deleteReleases(home)
  removeImageTags(home)
  for (const copies of [sparesOf(home), damagedCopiesOf(home)]) deleteOwn(copies)
  deleteOwn(reserveOf(home.root))
  const { root, ...directories } = home
  const clear = (directory: string) => deleteOwn(directory, (path) => path === directory || isStateFile(home, path))
  for (const directory of Object.values(directories)) {
    removeGitMarker(directory)
    clear(directory)
  }
  deleteCodeStore(home)
  pruneEarlierCopies(home)
  clear(home.programs)
  const remaining = () => listFiles(root).filter((name) => join(root, name) !== ignoreFileOf(home))
  if (remaining().every((name) => name === '.git')) removeGitMarker(root)
  if (remaining().length === 0) deleteOwn(root)
}
