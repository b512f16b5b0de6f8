import { resolve } from 'node:path'
import { mayFail } from '@windlass/errors/may-fail'
import { outputsFileVariable } from '@windlass/interfaces/job-outputs'
import type { Resource } from '@windlass/target/resource'
import { appliedVersion } from '../code/applied-version.ts'
import { isSource } from '../code/file-kinds.ts'
import { rerunsJob } from '../code/listed-files.ts'
import { type CodeRule, manifestPath, readManifestAt } from '../code/manifest.ts'
import { readCode, stampOf } from '../code/read-code.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { mountedVersion } from '../compose/prepare-project.ts'
import { fileAt, hashFile } from '../files/file-facts.ts'
import { type Home, homeAt } from '../files/home.ts'
import { editedSources } from '../releases/read-sources.ts'
import { appliedRelease, type DesiredReplica, type DesiredSet, readDesiredSets } from '../state/desired-set.ts'
import { processSetOf } from '../state/render-desired.ts'
import { runningSecret } from '../state/secret-files.ts'
import { presentWrites } from './present-writes.ts'

/** Returns the absolute paths of the code and the mounted files that differ from what the release in a home holds. */
export async function editedFiles(root: string): Promise<readonly string[]> {
  const home = homeAt(root)
  const edited: string[] = []
  for (const set of readDesiredSets(home)) {
    edited.push(...(await editedCode(home, set)))
    for (const replica of set.replicas) edited.push(...(await editedMounts(home, replica)))
  }
  return [...new Set(edited)]
}

/** Whether a service of a release runs with another value of a secret than the one that `variables` has for it. */
export function hasEditedVariables(
  root: string,
  resources: readonly Resource[],
  variables: Readonly<Record<string, string | undefined>>,
): boolean {
  return readDesiredSets(homeAt(root)).some((set) => {
    const resource = resources.find(({ id }) => id === set.id)
    if (resource === undefined || set.replicas.some(({ care }) => care.restart.policy !== 'always')) return false
    return processSetOf(resource).secrets.some(({ name, source }) => {
      const [wanted, running] = [
        source.from === 'env' ? variables[source.variable] : undefined,
        runningSecret(set, name),
      ]
      return Boolean(wanted) && running !== undefined && running !== wanted
    })
  })
}

async function editedCode(home: Home, set: DesiredSet): Promise<readonly string[]> {
  const release = appliedRelease(home, set)
  if (release) return deployedAmong(await editedSources(home, release.sources), set, release.sources.rule)
  const version = appliedVersion(set)
  const known = version && readManifestAt(manifestPath(home, version))
  if (known === undefined) return []
  const { rule } = known
  const changedWith = async (written: WrittenFiles) =>
    (await readCode({ home, rule, known, written })).changes.map(({ path }) => resolve(rule.directory, path))
  const changed = await changedWith(new WrittenFiles(home))
  // Any other file may have been written by a program since the supervisor last looked.
  const edited = changed.every((path) => isSource(path))
    ? changed
    : await changedWith(await presentWrites(home, [known]))
  return deployedAmong(edited, set, rule)
}

/** Keeps the edits that a deploy would act on. It leaves a job without outputs alone for files that its `rerunOn` does not list. */
function deployedAmong(
  paths: readonly string[],
  { applied: [first] }: DesiredSet,
  { listed, directory }: Pick<CodeRule, 'listed' | 'directory'>,
): readonly string[] {
  if (listed === undefined || outputsFileVariable in (first?.launch.environment ?? {})) return paths
  return paths.filter((path) => rerunsJob(path, listed, directory))
}

/** Returns the mounted files of a compose service that differ from what its release holds. */
export async function editedMounts(home: Home, { name, launch }: DesiredReplica): Promise<readonly string[]> {
  const compose = launch.container?.compose
  if (compose === undefined) return []
  const { files = {} } = readManifestAt(manifestPath(home, mountedVersion(name, compose.content))) ?? {}
  const edited: string[] = []
  for (const [file, { hash, stamp }] of Object.entries(files)) {
    const path = resolve(compose.directory, file)
    const stats = fileAt(path)
    if (stats && stampOf(stats) !== stamp && (await hashFile(path).catch(mayFail({ fallback: hash }))) !== hash)
      edited.push(path)
  }
  return edited
}
