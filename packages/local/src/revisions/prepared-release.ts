import { join, resolve } from 'node:path'
import type { Observation } from '@windlass/target/observation'
import type { ProcessSet } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { withBackupSecrets } from '../backups/backup-secrets.ts'
import { appliedVersion, lastVersionOf } from '../code/applied-version.ts'
import { recordLatest, repairCode, storeCode } from '../code/code-store.ts'
import { unrestorableFiles } from '../code/damaged-code.ts'
import { chosenBy } from '../code/list-code.ts'
import { rerunsJob } from '../code/listed-files.ts'
import { type CodeVersion, codeChanges, type Manifest, manifestPath, readManifestAt } from '../code/manifest.ts'
import { imageFiles, type WatchedCode } from '../code/watched-code.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { recordConfigHashes } from '../compose/config-hashes.ts'
import { unrestorableMounts } from '../compose/mounted-files.ts'
import { mountedVersion, type PreparedProjects, prepareProjects } from '../compose/prepare-project.ts'
import { forgetReplacement } from '../compose/replacement-record.ts'
import { mountedChanges } from '../compose/want-project.ts'
import type { Home } from '../files/home.ts'
import { setNameOf } from '../files/home.ts'
import { pulledImageOf } from '../images/pulled-images.ts'
import {
  type CodeAdvice,
  deployAdvice,
  markerRemarks,
  returnAdvice,
  unfollowedRemarks,
} from '../in-place/code-advice.ts'
import { type CodeOptions, prepareCode, runningInPlace } from '../in-place/prepare-code.ts'
import { refuseLeftData, releaseAdvice } from '../in-place/release-advice.ts'
import { buildImage, pullImage } from '../processes/container-images.ts'
import { refuseUnreachableHost } from '../processes/container-network.ts'
import { findContainerRuntime } from '../processes/container-runtime.ts'
import { recordPresentHolders } from '../releases/file-holders.ts'
import { sourcesRefused } from '../releases/list-sources.ts'
import { type PlannedBuild, planBuild } from '../releases/plan-build.ts'
import { refuseClashes } from '../releases/refuse-clashes.ts'
import { refuseReplacedLinks } from '../releases/stranded-data.ts'
import { recordAmbiguous } from '../state/ambiguous-secrets.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { hasCompletedRun } from '../state/finished-jobs.ts'
import type { HiddenValues } from '../state/hidden-values.ts'
import { readBuiltRelease, releasePath, type Sources } from '../state/release-directories.ts'
import { processSetOf, withBody } from '../state/render-desired.ts'
import { recordStartRules, type StartRules } from '../state/start-rules.ts'
import { readChainPrograms, readInstalledClients } from './installed-clients.ts'
import { interpreterOf } from './interpreter.ts'
import { withMissingPrograms } from './missing-programs.ts'
import {
  hasOutputs,
  keptInterpreterWarnings,
  type ReviseOptions,
  type RevisionContext,
  returningValueWarnings,
  revisionWarnings,
  withRevisions,
} from './revision.ts'
import { type SecretContext, withSecretFiles } from './secret-variables.ts'

/** The code of one resource, read but not stored yet. */
interface ReadCode {
  readonly version: CodeVersion
  readonly manifest: Manifest | undefined
  readonly advice: CodeAdvice
}

/** A release with the content of its programs, so that changed code is a change of the release. */
export interface PreparedRelease {
  readonly resources: readonly Resource[]
  /** The variables of the command, with the declared secrets from `.env` or `--env-file`. */
  readonly environment: RevisionContext['environment']
  /** The directory of the stack file. */
  readonly directory: string | undefined
  /** The code of each resource, by the digest of the resource. */
  readonly code: ReadonlyMap<string, ReadCode>
  /** The inputs of the components with `prepare`. */
  readonly builds: readonly PlannedBuild[]
  /** Which files are not deployed. */
  readonly remarks: readonly string[]
  /** Warnings about interpreters and secrets. */
  readonly warnings: readonly string[]
  readonly seen: WatchedCode
  readonly projects: PreparedProjects
  readonly startRules: StartRules
  readonly codeOptions: CodeOptions
}

interface PrepareRequest extends SecretContext {
  readonly resources: readonly Resource[]
  readonly code: CodeOptions
  readonly values: HiddenValues
  readonly missing: 'refuse' | 'keep'
}

/**
 * Gives each program the digest of its files, and each container with `build` its image. Throws `LOCAL_NO_CONTAINERS`,
 * `LOCAL_BUILD_FAILED` and `LOCAL_IMAGE_MISSING`.
 */
export async function prepareRelease(request: PrepareRequest): Promise<PreparedRelease> {
  const { home, environment, resources, code } = request
  try {
    return await readRelease(request)
  } catch (error) {
    throw withMissingPrograms(error, resources, { home, path: environment['PATH'], code })
  }
}

async function readRelease(request: PrepareRequest): Promise<PreparedRelease> {
  const { home, environment, revisions } = request
  revisions.discard()
  const secrets = withSecretFiles(request, request.resources, request.missing)
  recordAmbiguous(revisions, secrets.ambiguous, request.missing === 'refuse')
  const options = { ...request, environment: secrets.environment }
  const { projects: read, projectFiles: files = [], isPlanned = false, dropsWrites = false } = options.code
  const projects = await prepareProjects({
    ...request,
    isRead: ({ project }) => read?.has(project) ?? false,
    files,
    isPlanned,
    dropsWrites,
  })
  const resources: Resource[] = []
  const codeById = new Map<string, Omit<ReadCode, 'version'>>()
  const builds: PlannedBuild[] = []
  const manifests = new Map<string, Manifest>()
  const remarks: string[] = []
  const finished = new Map<string, string>()
  const images = new Map<string, ReadonlyMap<string, string>>()
  for (const plain of options.resources) {
    const { id, component } = plain
    const { backup } = processSetOf(plain)
    const rendered = backup
      ? withBody(plain, { backup: withBackupSecrets(backup, { ...options, id, component }) })
      : plain
    const set = processSetOf(rendered)
    const build = set.container?.build && resolve(options.code.directory ?? '.', set.container.build)
    if (build) images.set(build, imageFiles(home, build).files)
    const replicas = set.replicas.map((one) => ({ ...one, compose: projects.containers.get(one.name) }))
    if (replicas.some(({ compose }) => compose)) resources.push(withBody(rendered, { replicas }))
    else if (set.container) resources.push(withImage(home, rendered, { build, finished }, environment))
    else if (!hasCode(set)) resources.push(rendered)
    else if (set.prepare) {
      const planned = await readBuild(rendered, options)
      builds.push(planned)
      const { content } = completedVersionOf(rendered, planned.sources, options) ?? planned
      resources.push(withBody(rendered, { content }))
    } else {
      const prepared = await prepareCode(home, rendered, { ...options.code, revisions })
      const completed = completedVersionOf(rendered, prepared.present.manifest, options)
      const { content } = completed ?? prepared
      resources.push(content === undefined ? rendered : withBody(rendered, { content }))
      if (completed === undefined) {
        const advice = await deployAdvice({ home, component, prepared, running: runningInPlace(home, id) })
        codeById.set(id, { manifest: prepared.manifest, advice })
      }
      manifests.set(component, prepared.present.manifest)
      remarks.push(...markerRemarks(component, prepared.present))
    }
  }
  const chains = resources.filter(({ component }) => options.code.customChains?.includes(component))
  const clients = {
    ...(await readInstalledClients(options.code.clients, environment['PATH'])),
    ...(await readChainPrograms(home, chains, environment['PATH'])),
  }
  const revised = withRevisions(resources, { ...options, clients })
  const code = new Map<string, ReadCode>()
  for (const resource of revised) {
    const found = codeById.get(resource.id)
    if (found) code.set(resource.digest, { ...found, version: versionOf(resource) })
  }
  return {
    resources: revised,
    environment: secrets.environment,
    directory: options.code.directory,
    warnings: [
      ...secrets.warnings,
      ...checkRerunPaths(revised, options.code),
      ...keptInterpreterWarnings(revised, options),
      ...revised.flatMap((resource) => revisionWarnings(resource, options)),
    ],
    projects,
    startRules: options.code.startRules ?? {},
    codeOptions: options.code,
    code,
    builds,
    remarks: [...remarks, ...unfollowedRemarks(manifests, new WrittenFiles(home))],
    seen: { manifests: [...manifests.values()], images, sources: builds.map(({ sources }) => sources) },
  }
}

async function readBuild(
  resource: Resource,
  context: RevisionContext & { readonly code: CodeOptions },
): Promise<PlannedBuild> {
  const { home, environment, code } = context
  const { id, component } = resource
  const build = await planBuild(resource, {
    ...context,
    excluded: [...code.excluded, ...(code.backupPaths ?? [])],
    listed: code.rerunOn?.[component],
    maySign: code.signers?.includes(component) ?? false,
    keepsFiles: !code.startRules?.[id]?.leavesFiles,
    keepsSources: code.changing?.includes(component) === false,
    interpreter: interpreterOf(processSetOf(resource), readDesiredSet(home, id), environment['PATH'])?.file,
  })
  await refuseLeftData(home, build)
  refuseReplacedLinks(home, build)
  await refuseClashes(home, build)
  return build
}

/**
 * Whether a process set has code to store. Containers, built-in programs and Ethereum clients from the PATH have none.
 */
function hasCode({ program, directory, container }: ProcessSet): boolean {
  return !container && !program.startsWith('builtin:') && (directory !== undefined || program.includes('/'))
}

function versionOf(resource: Resource): CodeVersion {
  return { component: resource.component, content: processSetOf(resource).content, digest: resource.digest }
}

function withImage(
  home: Home,
  resource: Resource,
  { build, finished }: { readonly build: string | undefined; readonly finished: Map<string, string> },
  environment: Readonly<Record<string, string | undefined>>,
): Resource {
  const { component } = resource
  const { program, container } = processSetOf(resource)
  const runtime = findContainerRuntime(`${component} is a container`)
  if (container?.calls.length) refuseUnreachableHost(runtime, component)
  if (build === undefined) {
    pullImage(runtime, program)
    const pulled = pulledImageOf(home, runtime, { component, image: program })
    return pulled ? withBody(resource, { program: pulled }) : resource
  }
  const settings = { context: build, file: container?.buildFile, options: container?.buildOptions ?? [] }
  const needsBuildKit = container?.buildOptions !== undefined
  const image = buildImage({
    runtime,
    home,
    build: settings,
    finished,
    name: `windlass/${component}`,
    environment,
    needsBuildKit,
  })
  return withBody(resource, { program: image })
}

/** Stores the code of a release, all of it before the first program starts and can change it. */
export async function storeRelease(home: Home, prepared: PreparedRelease): Promise<void> {
  const { code, projects, startRules, codeOptions } = prepared
  recordStartRules(home, startRules)
  recordConfigHashes(home, projects.containers, codeOptions.projects)
  for (const name of projects.sameMounts) forgetReplacement(join(home.data, name))
  for (const { version, manifest } of [...code.values(), ...projects.mounted]) {
    const stored = readManifestAt(manifestPath(home, version))
    if (manifest && JSON.stringify(manifest) !== JSON.stringify(stored)) await storeCode(home, version, { manifest })
    if (manifest) await repairCode(home, manifest)
  }
  recordLatest(
    home,
    [...code.values()].map(({ version }) => version),
  )
}

/** Lists the files of a stored resource that neither the store nor the user's directory has intact. */
export async function findDamagedCode(home: Home, resource: Resource): Promise<readonly string[]> {
  const set = processSetOf(resource)
  const names = hasCode(set) && !set.prepare ? [...(await unrestorableFiles(home, versionOf(resource)))] : []
  for (const { name, compose } of set.replicas)
    if (compose) names.push(...(await unrestorableMounts(home, mountedVersion(name, compose.content))))
  return [...new Set(names)]
}

/** Records that a resource is the latest version of its program, and which releases have the files that it will get. */
export function recordApplied(home: Home, resource: Resource): void {
  recordPresentHolders(home, resource)
  if (hasCode(processSetOf(resource))) recordLatest(home, [versionOf(resource)])
}

/** Returns a plan's advice on the code of the wanted resources, whether they were just prepared or come from the history. */
export async function adviceOn(
  context: RevisionContext,
  wanted: readonly Resource[],
  prepared: PreparedRelease | undefined,
): Promise<Pick<Observation, 'fileChanges' | 'advice'>> {
  const fileChanges: Record<string, CodeAdvice['changes']> = {}
  const { home } = context
  const stored = wanted.filter(({ digest }) => !prepared?.resources.some((one) => one.digest === digest))
  const advice = stored.flatMap((resource) => returningValueWarnings(resource, context))
  if (stored.length === 0) advice.push(...(prepared?.warnings ?? []))
  for (const resource of wanted.filter((one) => hasCode(processSetOf(one)))) {
    const { id, digest } = resource
    const running = readDesiredSet(home, id)
    const { prepare, content } = processSetOf(resource)
    const build = prepared?.builds.find((one) => one.id === id && one.content === content)
    const known = prepare ? releaseAdvice(home, resource, build) : prepared?.code.get(digest)?.advice
    if (known === undefined && running?.digest === digest) continue
    const { changes, warnings } = known ?? (await returnAdvice(home, versionOf(resource), running))
    if (changes.length > 0) fileChanges[id] = changes
    advice.push(...warnings)
    if (known && !prepare && changes.length > 0) advice.push(...(await noRollbackWarnings(home, id)))
  }
  for (const resource of wanted) {
    const changes = mountedChanges(home, resource, prepared?.projects)
    if (changes.length > 0) fileChanges[resource.id] = changes
  }
  return {
    fileChanges: Object.keys(fileChanges).length > 0 ? fileChanges : undefined,
    advice: advice.length > 0 ? advice : undefined,
  }
}

/** Warns if the running version of a program cannot be started again, because its stored code is damaged. */
async function noRollbackWarnings(home: Home, id: string): Promise<readonly string[]> {
  const running = runningInPlace(home, id)
  const version = running && appliedVersion(running)
  const files = version ? await unrestorableFiles(home, version) : []
  if (version === undefined || files.length === 0) return []
  return [
    `${version.component} cannot be rolled back if this release fails, because the stored copy of ${files.join(', ')} is damaged. To repair it, deploy the files of the running version first.`,
  ]
}

/* A job with `rerunOn` and without outputs keeps its revision while it has nothing to do. So it is not built, run or backed up for. */

/**
 * Returns the version in which such a job has completed, if only files outside `rerunOn` have changed since. `present` has the files
 * on disk.
 */
function completedVersionOf(
  job: Resource,
  present: Manifest | Sources,
  options: ReviseOptions,
): CodeVersion | undefined {
  const { home, code } = options
  const listed = code.rerunOn?.[job.component]
  if (listed === undefined || hasOutputs(processSetOf(job))) return undefined
  const last = lastVersionOf(home, job.component, readDesiredSet(home, job.id))
  if (last === undefined || !hasCompletedRun(home, `${setNameOf(job.id)}-0`)) return undefined
  // The revision covers the command, the variables and the values of secrets.
  const [withLastCode] = withRevisions([withBody(job, { content: last.content })], options)
  if (withLastCode?.digest !== last.digest) return undefined
  const before = processSetOf(job).prepare
    ? readBuiltRelease(releasePath(home, job.id, last.content))?.sources
    : readManifestAt(manifestPath(home, last))
  const changes = before && codeChanges(before, present, () => false)
  return changes?.every(({ path }) => !rerunsJob(path, listed, present.rule.directory)) ? last : undefined
}

/**
 * Checks for entries of `rerunOn` that match no file, because a misspelt one would never run the job. Returns warnings for jobs with
 * outputs, and throws `LOCAL_SOURCES_REFUSED` for any other.
 */
function checkRerunPaths(resources: readonly Resource[], { rerunOn, changing }: CodeOptions): readonly string[] {
  return resources.flatMap((resource) => {
    const { component } = resource
    const set = processSetOf(resource)
    const messages = (rerunOn?.[component] ?? [])
      .filter((entry) => !entry.startsWith('!') && chosenBy([entry], set.directory ?? '.').length === 0)
      .map((entry) => `No file in the directory of ${component} matches ${entry} under \`rerunOn\`.`)
    const isRefused =
      messages.length > 0 && !hasOutputs(set) && !set.container && changing?.includes(component) !== false
    if (!isRefused) return messages
    throw sourcesRefused(messages.join(' '), `Correct or remove the entry. It is relative to ${set.directory}.`)
  })
}
