import { basename } from 'node:path'
import { ignoreDamage } from '@windlass/target/record-definition'
import { composeNotes } from '../compose/compose-notes.ts'
import type { Home } from '../files/home.ts'
import { codeNotes, type EditNotes } from '../in-place/code-advice.ts'
import { dataDirectoryOfProcess, findStrays } from '../processes/stray-processes.ts'
import { shutdownNotes } from '../server/user-manager.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { editedSettingsNotes } from '../state/node-settings.ts'
import { unseenVotes } from '../supervisor/guards/last-votes.ts'
import { damagedOutputNotes } from './damaged-outputs.ts'
import { damagedFileNotes } from './home/damaged-files.ts'

/** Reports what a user would not expect about a release on this machine. Paths are relative to `directory`. */
export function notesOf(home: Home, directory: string, edits?: EditNotes): readonly string[] {
  return [
    ...damagedFileNotes(home),
    ...damagedOutputNotes(home),
    ...unlessDamaged(() => codeNotes(home, directory, edits)),
    ...unlessDamaged(() => composeNotes(home, directory)),
    ...unlessDamaged(() => editedSettingsNotes(home)),
    ...unseenVotes(home).map(
      ({ replica, path }) => `No vote of ${replica} has been seen in ${path}: check \`lastVote\`.`,
    ),
    ...forgottenProcessNotes(home),
    ...shutdownNotes(home),
  ]
}

function unlessDamaged(read: () => readonly string[]): readonly string[] {
  try {
    return read()
  } catch (error) {
    return ignoreDamage(error) ?? []
  }
}

/** Programs keep running when their state directory is deleted, as by `git clean`. */
export function forgottenProcessNotes(home: Home): readonly string[] {
  if (readDesiredSets(home).length > 0) return []
  const names = findStrays(home, new Set()).map(
    ({ pid }) => `${basename(dataDirectoryOfProcess(pid) ?? '')} (process ${pid})`,
  )
  if (names.length === 0) return []
  return [
    `These still run, although ${home.root} has no record of them: ${names.join(', ')}. \`windlass up\` replaces them.`,
  ]
}
