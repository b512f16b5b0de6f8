import type { CheckResult } from '@windlass/cluster/check-result'
import type { PreflightOptions } from '@windlass/cluster/preflight'
import { mayFail } from '@windlass/errors/may-fail'
import { keepsData } from '@windlass/interfaces/keeps-data'
import { renderStack } from '@windlass/render/render-stack'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import { findPlaceholders, placeholderHint } from '@windlass/rollout/placeholder-rule'
import { workloadsOf } from '@windlass/rollout/workloads'
import { backupsOf } from '@windlass/stack/backups'
import type { Stack } from '@windlass/stack/stack'
import { pinImages } from '@windlass/stack/with-components'
import { objectClaims } from '@windlass/target/object-claims'
import { isMadeByWindlass } from '@windlass/target/object-traits'
import type { Rendered } from '@windlass/target/resource'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { checkControllerPods } from '../deploy/check-controller-pods.ts'
import { withImages } from '../images/with-images.ts'
import { readSourcesAt } from '../load/read-sources.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { requiredSource } from '../load/stack-source.ts'
import { stackFiles } from '../load/text-file.ts'
import { loadWanted, sayWarnings } from '../load/wanted-stack.ts'
import { checkLines } from '../reporters/check-lines.ts'
import { openClusterOf, secretPlaces } from '../target/open-kubernetes.ts'
import { sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

interface PreflightFlags {
  readonly file: string | undefined
  readonly env?: string | undefined
  /** `docker.io=https://mirror.example.com`, or `*=…` for all other registries. */
  readonly mirror?: readonly string[]
  /** Image references that replace those of the same repository, as in a deploy. */
  readonly image?: readonly string[]
  readonly readOnly?: boolean
}

/** Checks whether a description can run on the target of its environment. Changes nothing. */
export async function preflight(options: PreflightFlags, context: CommandContext): Promise<CommandResult> {
  const source = await requiredSource(options.file, context)
  // Without a stack file, the last release may decide which compose files are read, as it does for a deploy.
  const file = options.file ?? stackFileHere(context)
  const { stack: described, warnings, setsPreflight } = await loadWanted({ ...options, isToDeploy: true }, context)
  const stack = pinImages({
    stack: described,
    references: options.image ?? [],
    directory: context.directory,
    exists: stackFiles.exists,
  })
  const mirrors = (options.mirror ?? []).map(mirrorOf)
  const isReadOnly = options.readOnly === true
  const { description, checks } = await (stack.target === 'local' ? onServer : onCluster)(
    stack,
    { mirrors, isReadOnly, thresholds: { ...stack.preflight, areDefaults: !setsPreflight } },
    context,
    (target) => {
      sayTarget(target, context, 'preflight', ...(file === undefined ? [] : [source.name]))
      sayWarnings(warnings, context)
    },
  )
  return {
    exitCode: checks.some(({ state }) => state === 'fail') ? exitCode.failed : exitCode.done,
    data: { target: description, checks },
    lines: checkLines(checks),
  }
}

type RunChecks = (
  stack: Stack,
  options: Pick<PreflightOptions, 'mirrors' | 'thresholds' | 'isReadOnly'>,
  context: CommandContext,
  onOpened: (target: OpenedTarget) => void,
) => Promise<{ readonly description: string; readonly checks: readonly CheckResult[] }>

const onCluster: RunChecks = async (described, { mirrors, thresholds, isReadOnly }, context, onOpened) => {
  await using target = await openClusterOf(described, context)
  onOpened(target)
  const signal = context.interruption.drain
  const {
    stack,
    images,
    obstacles = [],
  } = await withImages(described, target, context, { findObstacles: true, updatesWatcher: true })
  const { mirrorOfRegistry } = await import('../images/ask-registry.ts')
  const registry = described.builds?.registry
  // Under the name that it has in the cluster, this machine cannot ask the registry.
  const isRenamed = registry?.pull !== registry?.push
  // The check of the rights reports a history that the user may not read.
  const releases = await readRecentReleases({ records: target.records, signal }).catch(mayFail({ fallback: [] }))
  const rendered = await renderStack(await readSourcesAt(stack, target, signal))
  // The checks report an API server that does not answer.
  sayWarnings(
    await checkControllerPods({ stack, rendered }, target.place, signal).catch(mayFail({ fallback: [] })),
    context,
  )
  // The check of the secrets reports the values that are missing.
  const planned = { missing: 'keep', code: { services: [], excluded: [], isPlanned: true }, signal } as const
  const prepared = await target.prepare(rendered, planned).catch(mayFail({ fallback: rendered }))
  const placeholders = await findPlaceholders(stack.tier, { rendered: prepared, releases, target, signal })
  const checks = await target.place.preflight({
    running: expectedRelease(releases)?.rendered,
    rendered,
    thresholds,
    isReadOnly,
    tier: stack.tier,
    keptData: keptData(stack, rendered),
    secrets: secretPlaces(context),
    secretProblems: placeholders.map(({ text, isRefused }) => ({
      state: isRefused ? 'fail' : 'warn',
      detail: text,
      remedy: placeholderHint,
    })),
    mirrors: registry ? [...mirrors, mirrorOfRegistry(registry)] : mirrors,
    built: images.filter(({ state }) => isRenamed || state === 'build').map(({ image }) => image),
    // These are only warnings, because the deploy may run on another machine.
    buildProblems: obstacles.map(({ message, hint }) => ({ state: 'warn', detail: message, remedy: hint })),
    signal,
  })
  return { description: target.description, checks }
}

const onServer: RunChecks = async (stack, _, context, onOpened) => {
  const { serverPreflight } = await import('../server/server-preflight.ts')
  await using target = (await import('../target/open-local.ts')).openLocal(context)
  onOpened(target)
  return { description: target.description, checks: await serverPreflight(stack, target, context) }
}

/** Parses a value of `--mirror`. */
export function mirrorOf(text: string): { readonly host: string; readonly url: string } {
  const [, host, url] = /^([^=]+)=(https?:\/\/\S+)$/.exec(text) ?? []
  if (host !== undefined && url !== undefined) return { host, url }
  throw usageError(
    `\`${text}\` is not a mirror.`,
    'Write it as docker.io=https://mirror.example.com, or *=https://mirror.example.com for all registries.',
  )
}

/** Lists the components and adopted workloads whose data cannot be recreated, each with its backup. */
export function keptData(stack: Stack, rendered: Rendered): PreflightOptions['keptData'] {
  const backups = backupsOf(stack)
  const described = Object.entries(stack.components).flatMap(([name, one]) =>
    keepsData(one) || (one.kind === 'cache' && backups.has(name)) ? name : [],
  )
  const adopted = workloadsOf(rendered)
    .flatMap(({ resource }) => rendered.resources.filter(({ id, body }) => id === resource && !isMadeByWindlass(body)))
    .flatMap((resource) => objectClaims(resource, true))
    .flatMap(({ part, data }) => (part && data.some(({ kind }) => kind === 'volume-claim') ? part : []))
  return [
    ...described.map((component) => ({ component, backup: backups.get(component) })),
    ...adopted.map((component) => ({ component, backup: backups.get(component), isAdopted: true })),
  ]
}
