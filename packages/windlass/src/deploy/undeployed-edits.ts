import { statSync } from 'node:fs'
import { relative, resolve } from 'node:path'
import { isCodedError } from '@windlass/errors/coded-error'
import { expectedRelease, readHistory, readIntactReleases } from '@windlass/rollout/history'
import { readPreparedUpgrade, withUpgrades } from '@windlass/rollout/prepared-upgrade'
import type { Release } from '@windlass/rollout/release'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import { withRunningDefaults } from '@windlass/stack/running-defaults'
import type { Stack } from '@windlass/stack/stack'
import { knownStack } from '@windlass/stack/stored-stack'
import { comparableDescription } from '@windlass/stack/without-folders'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { CommandContext } from '../command.ts'
import { readComposeProjects, withUnreadProjects } from '../load/compose-projects.ts'
import { type Running, type RunningFlags, readRunning } from '../load/running-release.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { loadWanted } from '../load/wanted-stack.ts'
import type { UndeployedEdits } from '../reporters/status-lines.ts'
import { envFilePath, foundVariables } from '../target/env-files.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { type CheckoutStanding, checkoutStanding } from './checkout-standing.ts'

export const noEdits: UndeployedEdits = { files: [], followRollback: false }

/**
 * Lists the files whose edits the running release lacks: the stack file; on this machine code, compose files, mounted files and `.env`;
 * on a cluster build contexts, manifests, charts and secret files. It is much cheaper than a plan.
 * What cannot be read is left out.
 */
export async function undeployedEdits(
  flags: RunningFlags,
  target: OpenedTarget,
  context: CommandContext,
): Promise<UndeployedEdits> {
  const running = await readRunning(target, context.interruption.drain)
  const standing = await checkoutStanding(flags.file ?? stackFileHere(context), running, context)
  return editsSince({ ...running, standing }, flags, context)
}

/** Lists the same files as {@link undeployedEdits}, for a release that has already been compared with the checkout. */
export async function editsSince(
  { target, release, standing }: Running & { readonly standing: CheckoutStanding | undefined },
  flags: RunningFlags,
  context: CommandContext,
): Promise<UndeployedEdits> {
  if (!release?.description) return noEdits
  // The differences may be the edits of others.
  if (standing?.relation === 'ahead' || standing?.relation === 'unknown') return noEdits
  const searches = [editedStackFile(release, { flags, target }, context)]
  if (target.place === undefined)
    searches.push(editedComposeFiles(release, target, context), editedCode(context), editedEnvFile(release, context))
  else searches.push(editedSources(release, { flags, target }, context))
  const found = await foundBy(searches)
  if (found.length === 0) return noEdits
  const recent = await readIntactReleases({ records: target.records, signal: context.interruption.drain })
  return {
    files: [...new Set(found.map((path) => relative(context.directory, path) || 'this folder'))],
    followRollback: release.intent.kind === 'rollback' || recent.at(-1)?.status === 'rolled-back',
  }
}

async function foundBy(searches: readonly Promise<readonly string[]>[]): Promise<readonly string[]> {
  return (await Promise.allSettled(searches)).flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
}

async function editedCode({ home }: CommandContext): Promise<readonly string[]> {
  return (await import('@windlass/local/edited-files')).editedFiles(home)
}

/** Names the `.env` beside the stack file if a secret would get another value from it. A variable of the shell hides that value. */
async function editedEnvFile({ rendered }: Release, context: CommandContext): Promise<readonly string[]> {
  const values = Object.entries(foundVariables(context).values).filter(([name]) => !context.environment[name])
  if (values.length === 0 || context.envFiles !== undefined) return []
  const { hasEditedVariables } = await import('@windlass/local/edited-files')
  return hasEditedVariables(context.home, rendered.resources, Object.fromEntries(values)) ? [envFilePath(context)] : []
}

/** A large build context or the repository of a chart must not hold the command up for longer. */
const sourcesMs = 5_000

async function editedSources(
  release: Release,
  { flags: { file, env }, target }: { readonly flags: RunningFlags; readonly target: OpenedTarget },
  context: CommandContext,
): Promise<readonly string[]> {
  if (file === undefined || file === '-') return []
  const { editedContexts, editedObjects, editedSecrets } = await import('./edited-sources.ts')
  const { stack: wanted } = await loadWanted({ file, env, isSourceOptional: true }, context)
  const compared = { wanted, running: knownStack(release.description) }
  const drain = AbortSignal.any([context.interruption.drain, AbortSignal.timeout(sourcesMs)])
  const render = async (stack: Stack) => (await import('../load/read-sources.ts')).readSourcesAt(stack, target, drain)
  const renderWithSecrets = async () => {
    const { renderStack } = await import('@windlass/render/render-stack')
    return target.prepare(await renderStack(compared.running), { missing: 'keep', signal: drain })
  }
  return foundBy([
    editedSecrets(release.rendered, (path) => mayBeNewer(path, release), renderWithSecrets),
    editedContexts(compared, { ...context, interruption: { ...context.interruption, drain } }),
    editedObjects(compared, (path) => mayBeNewer(path, release), render),
  ])
}

async function editedStackFile(
  release: Release,
  { flags, target }: { readonly flags: RunningFlags; readonly target: OpenedTarget },
  context: CommandContext,
): Promise<readonly string[]> {
  const file = flags.file ?? stackFileHere(context)
  if (file === undefined || file === '-') return []
  const path = resolve(context.directory, file)
  const running = knownStack(release.description)
  const stored = { records: target.records, signal: context.interruption.drain }
  // `set` and `scale` deploy no edits. An older file has some if it matches no release since the last deploy.
  const isSetSince = release.intent.kind === 'set' && !mayBeNewer(path, release)
  const earlier = isSetSince ? (await readHistory(stored)).releases : []
  const base = expectedRelease(earlier.filter(({ intent }) => intent.kind !== 'set')) ?? release
  const later = earlier.filter(({ number, status }) => number > base.number && status === 'deployed')
  const isNewer = mayBeNewer(path, base)
  // A deploy that ends after the release of its jobs has not added the components that use their outputs.
  const mayBeHalfway = Object.values(running.components).some((component) => outputNamesOf(component).length > 0)
  if (!isNewer && !mayBeHalfway) return []
  try {
    const { stack } = await loadWanted({ file, env: flags.env ?? running.environment, isSourceOptional: true }, context)
    const wanted = stack.unwritten ? withRunningDefaults(stack, running, Date.now()) : stack
    const upgrades = (await readPreparedUpgrade(stored))?.settings ?? {}
    const differsFrom = ({ description }: Release) =>
      hasOtherSettings(
        comparableDescription(wanted),
        comparableDescription(withUpgrades(knownStack(description), upgrades)),
      )
    const hasEdits = isNewer
      ? [base, ...later, release].every(differsFrom)
      : Object.keys(wanted.components).some((name) => !(name in running.components))
    return stack.name === running.name && hasEdits ? [path] : []
  } catch (error) {
    // No release was made from a file that is invalid.
    if (isNewer && isCodedError(error, 'STACK_INVALID')) return [path]
    throw error
  }
}

/** A deploy adds what it reads from their files to components of these kinds. */
const completedKinds = ['compose', 'manifests', 'chart']

function hasOtherSettings(wanted: Stack, running: Stack): boolean {
  return Object.keys({ ...wanted.components, ...running.components }).some((name) => {
    const [next, now] = [Object(wanted.components[name]), Object(running.components[name])]
    // A deploy gives a digest to the images that it builds or keeps.
    const isBuilt = String(now.image).includes('@') && !String(next.image).includes('@')
    return Object.keys(completedKinds.includes(next.kind) ? next : { ...next, ...now })
      .filter((key) => !(isBuilt && key === 'image'))
      .some((key) => canonicalJson(next[key] ?? null) !== canonicalJson(now[key] ?? null))
  })
}

async function editedComposeFiles(
  release: Release,
  target: OpenedTarget,
  context: CommandContext,
): Promise<readonly string[]> {
  const running = knownStack(release.description)
  const { stack, paths } = await readComposeProjects(withUnreadProjects(running, undefined), context, target.hide)
  const isSame = canonicalJson(stack.components) === canonicalJson(running.components)
  if (isSame) return []
  const { intent } = release
  if (intent.kind !== 'rollback') return paths.filter((path) => mayBeNewer(path, release))
  // A rollback undoes the edits since the release to which it returns.
  const { releases } = await readHistory({ records: target.records, signal: context.interruption.drain })
  const sinceMs = releases.find(({ number }) => number === intent.to)?.createdAtMs ?? 0
  const edited = paths.filter((path) => statSync(path).mtimeMs > sinceMs)
  return edited.length > 0 ? edited : paths
}

/** Flags and variables also make a release differ from its files, so an untouched file counts only after a rollback. */
function mayBeNewer(path: string, { intent, createdAtMs }: Release): boolean {
  return intent.kind === 'rollback' || statSync(path).mtimeMs > createdAtMs
}
