import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { recentlyReplaced } from '@windlass/target/record-definition'
import { damagedCodeNotes } from '../../code/damaged-code.ts'
import { listFiles, readFileIfPresent, writeFileAtomic } from '../../files/atomic-file.ts'
import { ifReadable } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { damagedCopiesOf, recordFiles, sparesOf } from '../../files/record-file.ts'
import type { SecretContext } from '../../revisions/secret-variables.ts'
import { readDesiredSets } from '../../state/desired-set.ts'
import { RevisionRecord } from '../../state/revision-record.ts'
import { restoreLostStops } from '../../supervisor/guards/lost-stops.ts'

function filesOf(home: Home) {
  const lasting = recordFiles.filter(({ definition }) => !definition.isVolatile)
  return lasting.flatMap((file) => file.pathsIn(home).map((path) => ({ file, path })))
}

/** These list every file of a release's code, so parsing them would delay a rollback. The record of that release has the format too. */
const listsOfCode = /^programs\/(manifests\/|.*\/inventory\.json$)/

/** Throws `ROLLOUT_LATER_FORMAT` if a file of the home has a later format. */
export function refuseLaterFiles(home: Home): void {
  for (const { file, path } of filesOf(home)) {
    const later = !listsOfCode.test(file.definition.name) && file.laterFormatOf(path)
    if (later) throw later
  }
}

/** Names the damaged files of a home, and those that were replaced lately. */
export function damagedFileNotes(home: Home): readonly string[] {
  const damaged = filesOf(home).flatMap(({ file, path }) => {
    // Comparing with the spare is much quicker than parsing a large file.
    if (file.definition.spare && readFileIfPresent(path) === readFileIfPresent(file.sparePathOf(path))) return []
    if (file.readSpare(path) !== undefined && !file.laterFormatOf(path))
      return `The record ${path} cannot be read. Its spare copy is used, and the next change restores it.`
    const { damage } = file.inspect(path)
    return damage ? `${damage.message} ${damage.hint}` : []
  })
  const replaced = listFiles(damagedCopiesOf(home)).flatMap((copy) => {
    const name = recentlyReplaced(copy)
    const path = join(damagedCopiesOf(home), copy)
    return name
      ? `The damaged record ${decodeURIComponent(name)} was replaced. To end this note, delete its copy ${path}.`
      : []
  })
  return [
    ...damaged,
    ...(ifReadable(() => damagedSecretNotes(home)) ?? []),
    ...(ifReadable(() => damagedCodeNotes(home)) ?? []),
    ...replaced,
  ]
}

/** Restores what other records still hold, and brings the spare copies up to date. A full disk does not make it fail. */
export function repairHome(context: SecretContext): void {
  const { home } = context
  ifReadable(() => restoreSecrets(context))
  ifReadable(() => restoreLostStops(home))
  let isRestored = true
  for (const { file, path } of filesOf(home).filter((one) => one.file.definition.spare))
    try {
      if (readFileIfPresent(path) === readFileIfPresent(file.sparePathOf(path))) continue
      file.restore(path)
      file.updateSpare(path)
    } catch {
      isRestored = false
    }
  for (const name of isRestored ? listFiles(sparesOf(home)) : [])
    if (!name.startsWith('.') && !existsSync(join(home.root, decodeURIComponent(name))))
      deleteOwn(join(sparesOf(home), name))
}

/** Lists the files of running secrets whose content does not match the fingerprint in their name. */
function damagedSecretFiles(home: Home): readonly string[] {
  const revisions = new RevisionRecord(home)
  const replicas = readDesiredSets(home).flatMap((set) => set.replicas)
  return [...new Set(replicas.flatMap(({ launch }) => Object.values(launch.secretFiles)))].filter((path) => {
    const value = readFileIfPresent(path)
    return path.endsWith('.secret') && value !== undefined && !revisions.isFileOf(path, value)
  })
}

function damagedSecretNotes(home: Home): readonly string[] {
  return damagedSecretFiles(home).map(
    (path) =>
      `${path} no longer holds the deployed secret, so a restart would use a wrong one. The next change restores it if the value is in the shell or in .env. Otherwise write the value into that file.`,
  )
}

/** Rewrites each damaged secret file whose value a variable still has. */
function restoreSecrets({ home, environment, readSecretFiles }: SecretContext): void {
  const revisions = new RevisionRecord(home)
  for (const path of damagedSecretFiles(home)) {
    const { explicit, found } = readSecretFiles?.() ?? {}
    const candidates = [environment, explicit?.values, found?.values].flatMap((values) => Object.values(values ?? {}))
    const value = candidates.find((one) => one && revisions.isFileOf(path, one))
    if (value !== undefined) writeFileAtomic(path, value, { durable: true })
  }
}
