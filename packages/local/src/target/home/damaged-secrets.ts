import { readFileIfPresent, writeFileAtomic } from '../../files/atomic-file.ts'
import type { Home } from '../../files/home.ts'
import type { SecretContext } from '../../revisions/secret-variables.ts'
import { readDesiredSets } from '../../state/desired-set.ts'
import { RevisionRecord } from '../../state/revision-record.ts'

/** Lists the files of running secrets whose content does not match the fingerprint in their name. */
function damagedSecretFiles(home: Home): readonly string[] {
  const revisions = new RevisionRecord(home)
  const replicas = readDesiredSets(home).flatMap((set) => set.replicas)
  return [...new Set(replicas.flatMap(({ launch }) => Object.values(launch.secretFiles)))].filter((path) => {
    const value = readFileIfPresent(path)
    return path.endsWith('.secret') && value !== undefined && !revisions.isFileOf(path, value)
  })
}

export function damagedSecretNotes(home: Home): readonly string[] {
  return damagedSecretFiles(home).map(
    (path) =>
      `${path} no longer holds the deployed secret, so a restart would use a wrong one. The next change restores it if the value is in the shell or in .env. Otherwise write the value into that file.`,
  )
}

/** Rewrites each damaged secret file whose value a variable still has. */
export function restoreSecrets({ home, environment, readSecretFiles }: SecretContext): void {
  const revisions = new RevisionRecord(home)
  for (const path of damagedSecretFiles(home)) {
    const { explicit, found } = readSecretFiles?.() ?? {}
    const candidates = [environment, explicit?.values, found?.values].flatMap((values) => Object.values(values ?? {}))
    const value = candidates.find((one) => one && revisions.isFileOf(path, one))
    if (value !== undefined) writeFileAtomic(path, value, { durable: true })
  }
}
