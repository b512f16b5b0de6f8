import { join } from 'node:path'
import { listFiles } from '../files/atomic-file.ts'
import { ifReadable, isSameDirectory } from '../files/file-facts.ts'
import { type Home, homeAt } from '../files/home.ts'
import { formerRootsOf } from '../state/moves.ts'

/** The home that this one was copied from, as long as that has data. */
export function originalOf(home: Home): string | undefined {
  return formerRootsOf(home).find(
    (root) => hasFiles(homeAt(root).data) && hasHistory(root) && !isSameDirectory(root, home.root),
  )
}

/** A program that runs while its project is moved may create its old data directory again. Its newest data is there. */
export function writtenAfterMove(home: Home, replica: string): string | undefined {
  const left = formerRootsOf(home).filter((root) => !hasHistory(root))
  return left.map((root) => join(homeAt(root).data, replica)).find(hasFiles)
}

/** The original of a copy keeps its history. After a move, running programs may create their old directories, but no history. */
function hasHistory(root: string): boolean {
  return hasFiles(homeAt(root).records)
}

function hasFiles(directory: string): boolean {
  return ifReadable(() => listFiles(directory).length > 0) ?? false
}
