import type { Home } from '../files/home.ts'
import {
  externalDirectoryOf,
  readBuildRecord,
  readBuiltRelease,
  releasePath,
  releasesBeside,
  type SourceRule,
  type Sources,
} from '../state/release-directories.ts'
import type { RevisionRecord } from '../state/revision-record.ts'

/* Version 0.3.0 built a member of a workspace without that workspace, and 0.4.0 without the manifests of other members. */

/** Under this id, the revision record maps the digest of such a build to the one that its sources had when they were first read again. */
const convertedId = 'builds/converted'

interface Version {
  readonly sources: Sources
  readonly content: string
}

interface LastBuild {
  readonly home: Home
  readonly revisions: RevisionRecord
  readonly id: string
  readonly content: string
  readonly isService: boolean
  /** Reads the present files by another rule. */
  readonly read: (rule: SourceRule) => Promise<Version>
}

/** Returns the `present` version with the digest of the `last` build, if only an upgrade tells them apart. */
export async function withEarlierDigest(present: Version, last: LastBuild): Promise<Version> {
  const { home, revisions, id, content } = last
  // Sources that have a build of their own were deployed as another version.
  if (readBuildRecord(releasePath(home, id, present.content))) return present
  for (const rule of earlierRules(present.sources.rule, last)) {
    const earlier = await last.read(rule)
    if (earlier.content !== content) continue
    revisions.extend(convertedId, { parts: { [content]: present.content }, maySign: false })
    if (revisions.baselineOf(convertedId).parts[content] !== present.content) break
    // A missing build is made again under its former digest, but with the workspace.
    return { content, sources: readBuiltRelease(releasePath(home, id, content))?.sources ?? present.sources }
  }
  return present
}

function earlierRules(rule: SourceRule, { home, id, content, isService }: LastBuild): readonly SourceRule[] {
  const { workspace } = rule
  if (workspace === undefined) return []
  const path = releasePath(home, id, content)
  const built = readBuiltRelease(path)
  const isInProject = externalDirectoryOf(path) === undefined
  // A rollback to a service inside the project is not verified, and advises a deploy of the same code.
  const isRolledBackTo = isService && releasesBeside(home, path).some((one) => built && one.builtAtMs > built.builtAtMs)
  const mayLackWorkspace = isInProject ? !isRolledBackTo : built === undefined || built.sources.rule.workspace
  return [
    ...(workspace.manifests.length > 0 ? [{ ...rule, workspace: { ...workspace, manifests: [] } }] : []),
    ...(mayLackWorkspace ? [{ ...rule, workspace: undefined }] : []),
  ]
}
