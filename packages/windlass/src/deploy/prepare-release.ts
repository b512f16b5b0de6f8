import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { StartRules } from '@windlass/local/start-rules'
import { dependsOnRunning, renderStack } from '@windlass/render/render-stack'
import {
  expectedRelease,
  latestRelease,
  readIntactReleases,
  readLastBegun,
  readUsableReleases,
} from '@windlass/rollout/history'
import { migratorsOf } from '@windlass/rollout/may-migrate'
import { readReleaseDetails } from '@windlass/rollout/release-details'
import { mayHoldKey } from '@windlass/rollout/unnamed-starts'
import { backupsIn, copiesIn } from '@windlass/stack/backups'
import { imageTooOldFor } from '@windlass/stack/client-versions'
import type { StartedNeeds } from '@windlass/stack/compose-containers'
import { secretsOf } from '@windlass/stack/references'
import { withRunningDefaults } from '@windlass/stack/running-defaults'
import type { Stack } from '@windlass/stack/stack'
import { parseStack } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import { holdersOf } from '@windlass/target/holders-of'
import type { Rendered } from '@windlass/target/resource'
import { type Resource, secretSourcesAnnotation } from '@windlass/target/resource'
import type { StoredRecords } from '@windlass/target/stored-record'
import type { Target } from '@windlass/target/target'
import type { CommandContext } from '../command.ts'
import { codeOptionsOf } from '../load/code-options.ts'
import { readComposeProjects } from '../load/compose-projects.ts'
import { readSources } from '../load/read-sources.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { sayWarnings } from '../load/wanted-stack.ts'
import { withSlashingHistories } from '../operate/slashing-histories.ts'
import { sayLines, sayWarningLines } from '../reporters/warning-lines.ts'
import { envFilePath, foundVariables, secretVariables } from '../target/env-files.ts'
import { checkControllerPods } from './check-controller-pods.ts'
import type { DeployOptions } from './deploy-options.ts'
import { outdatedCaches } from './outdated-pods.ts'

interface PreparedRelease {
  /** The stack with all that it refers to: compose projects, charts and manifests. */
  readonly stack: Stack
  /** Its resources, with the code and the secrets that they run with. */
  readonly prepared: Rendered
  readonly composeFiles: readonly string[]
  /** Whether the release deploys all of a stack file, and not some components or a setting. */
  readonly isWholeFile: boolean
  readonly warnings: readonly string[]
  readonly unusedVariables: string[] | undefined
}

/** Reads what a stack refers to, renders it, and lets the target add the code and the secrets. */
export async function prepareRelease(options: DeployOptions): Promise<PreparedRelease> {
  const { target, intent, flags, context } = options
  const signal = context.interruption.drain
  const isLocal = options.stack.target === 'local'
  const { stack, compose, rendered, running } = await readAndRender(options)

  const isWholeFile = intent.kind === 'deploy' && flags.component === undefined
  const unread =
    isWholeFile && flags.dryRun
      ? unreadSecretsWarning(stack, secretVariables(context, isLocal ? 'local' : 'cluster'))
      : undefined
  const missing = isWholeFile && unread === undefined ? 'refuse' : 'keep'
  const stackFile = flags.file ?? stackFileHere(context)
  const changing = intent.kind === 'deploy' ? flags.component : []
  const code = {
    ...codeOptionsOf(stack, stackFile && resolve(context.directory, stackFile), changing),
    projects: compose.projects,
    projectFiles: compose.paths,
    startRules: isLocal ? startRulesOf({ rendered, description: stack }, compose.startedNeeds, target) : undefined,
    isPlanned: flags.dryRun,
    dropsWrites: flags.forceConflicts,
  }
  const prepared = await target.prepare(rendered, { missing, code, only: options.only, signal })
  const unused =
    isLocal && isWholeFile ? await unusedVariables(stack, context, { records: target.records, signal }) : undefined
  return {
    stack,
    prepared: withRunningSecrets(prepared, running?.rendered),
    composeFiles: compose.paths,
    isWholeFile,
    warnings: [...(unread ? [unread] : []), ...(unused?.warnings ?? [])],
    unusedVariables: unused?.names,
  }
}

async function readAndRender({ stack: described, target, flags, context }: DeployOptions) {
  const signal = context.interruption.drain
  const { releases } = dependsOnRunning(described)
    ? await readUsableReleases({ records: target.records, signal })
    : { releases: [] }
  const compose = await readComposeProjects(described, context, target.hide)
  sayLines(compose.warnings, context)
  const stack = await readSources(await keepClientDefaults(compose.stack, target, context), {
    former: latestRelease(releases)?.description,
    lastBegun: (await readLastBegun({ records: target.records, signal }, releases))?.description,
    capabilities: target.capabilities,
    cluster: target,
    valueFlags: flags,
    say: (notes) => sayLines(notes, context),
    warn: (warnings) => sayWarningLines(warnings, context),
    signal,
  })
  const running = expectedRelease(releases)
  const outdated = running && flags.updateImages ? outdatedCaches(running).map(({ name }) => name) : []
  const updated = outdated.filter((name) => flags.component?.includes(name) ?? true)
  const rendered = await renderStack(stack, running && { ...running, updated }, latestRelease(releases))
  sayWarnings(await checkControllerPods({ stack, rendered, running }, target.place, signal), context)
  return { stack, compose, rendered, running }
}

/** Keeps the running version of each Secret that has only read its values from another place. A Secret is named after its values. */
function withRunningSecrets(desired: Rendered, running: Rendered | undefined): Rendered {
  const withoutSources = ({ body }: Resource) =>
    canonicalJson(
      JSON.parse(JSON.stringify(body, (key, value) => (key === secretSourcesAnnotation ? undefined : value))),
    )
  const resources = desired.resources.map((resource) => {
    const before = resource.id.startsWith('v1/Secret/')
      ? running?.resources.find(({ id }) => id === resource.id)
      : undefined
    const isSame = before !== undefined && withoutSources(before) === withoutSources(resource)
    return isSame ? { ...resource, body: before.body, digest: before.digest } : resource
  })
  return { ...desired, resources }
}

/** Says which values of secrets a plan lacks. Returns `undefined` if it has them all. */
function unreadSecretsWarning(
  { components }: Stack,
  variables: Readonly<Record<string, string | undefined>>,
): string | undefined {
  const unread = Object.values(components)
    .flatMap((component) => [
      ...secretsOf(component).map(({ source }) => source),
      ...backupsIn(component)
        .flatMap(({ backup }) => copiesIn(backup) ?? [])
        .flatMap(({ password, secrets }) => [password, ...Object.values(secrets)]),
    ])
    .flatMap((source) => {
      if (source.from === 'env') return variables[source.variable] ? [] : source.variable
      return source.from === 'file' && !existsSync(source.path) ? source.path : []
    })
  if (unread.length === 0) return undefined
  return `These secrets have no value here, so the plan assumes that they are unchanged: ${[...new Set(unread)].join(', ')}. A deploy needs them.`
}

/**
 * The stack with the defaults that its clients of Ethereum run with. Adds the slashing histories of arriving keys,
 * and warns of a kept image that has become too old.
 */
async function keepClientDefaults(
  stack: Stack,
  target: Pick<Target, 'records' | 'observe'>,
  context: CommandContext,
): Promise<Stack> {
  if (stack.unwritten === undefined) return stack
  const { releases } = await readUsableReleases({ records: target.records, signal: context.interruption.drain })
  const description = latestRelease(releases)?.description
  const deployed = description ? parseStack(description) : undefined
  const kept = withRunningDefaults(stack, deployed, Date.now())
  const warn = (message: string) => sayWarningLines([message], context)
  for (const [name, chain] of Object.entries(stack.target === 'local' ? {} : kept.components)) {
    if (chain.kind !== 'chain') continue
    for (const { client, image } of chain.beacon ? [chain, chain.beacon] : []) {
      const old = imageTooOldFor(chain.network, client, image)
      if (old) warn(`${name} runs ${image} until its file names another image: ${old}.`)
    }
  }
  if (!Object.values(kept.components).some(({ kind }) => kind === 'validator')) return kept
  const { resources } = await target.observe({ isQuick: true, signal: context.interruption.drain })
  const running = Object.entries(deployed?.components ?? {}).filter(([name]) =>
    resources.some(({ component, replicas }) => component === name && replicas.length > 0),
  )
  return withSlashingHistories(kept, Object.fromEntries(running), warn)
}

/** Derives the rules by which the supervisor starts the components of a release when no command runs. */
function startRulesOf(
  release: { readonly rendered: Rendered; readonly description: Stack },
  startedNeeds: StartedNeeds,
  target: Target,
): StartRules {
  const holders = holdersOf(release)
  const migrators = migratorsOf(release)
  const holdersIn = (id: string) => holders.filter(({ resource }) => resource === id)
  const rules = release.rendered.resources.map(({ id, component, needs }) => {
    const kind = release.description.components[component]?.kind
    const own = holdersIn(id)
    const isRestartable =
      migrators.get(id)?.kind !== 'declared' &&
      own.every((holder) => !holder.isJob && !holder.isChain && !mayHoldKey({ target }, holder))
    const isOnlyStarted = (need: string) =>
      own.every(({ name }) => holdersIn(need).some((needed) => startedNeeds.get(name)?.includes(needed.name)))
    const isRead = own.some(({ name }) => startedNeeds.has(name))
    const startsFirst = kind === 'watcher' || kind === 'ingress'
    const isMigration = (kind === 'job' && migrators.get(id)?.kind === 'job') || undefined
    return [
      id,
      { startsFirst, isRestartable, isMigration, startedNeeds: isRead ? needs.filter(isOnlyStarted) : undefined },
    ]
  })
  return Object.fromEntries(rules)
}

interface UnusedVariables {
  /** All of them, for the details of the release. */
  readonly names: string[]
  readonly warnings: readonly string[]
}

/**
 * Finds the variables that no component receives from the `.env` beside a stack file, and warns of those that are new since the last
 * deploy. This concerns only a stack whose releases leave that file out, as those of `init` do.
 */
async function unusedVariables(
  stack: Stack,
  context: CommandContext,
  stored: StoredRecords,
): Promise<UnusedVariables | undefined> {
  const components = Object.values(stack.components)
  const stats = statSync(envFilePath(context), { throwIfNoEntry: false })
  if (!stats || !components.some((one) => 'files' in one && one.files?.includes('!.env'))) return undefined
  const given = Object.entries(foundVariables(context).values).flatMap(([name, value]) => (value ? name : []))
  const received = components.flatMap(secretsOf).flatMap(({ source }) => (source.from === 'env' ? source.variable : []))
  const isFixed = (name: string) =>
    !received.includes(name) && components.some((one) => 'env' in one && name in one.env)
  // Backups and checks have secrets of their own.
  const mentioned = new Set(JSON.stringify(stack).match(/\w+/g))
  const names = given.filter((name) => !mentioned.has(name))

  const releases = await readIntactReleases(stored)
  const last = latestRelease(releases)
  if (last === undefined || stats.mtimeMs <= last.createdAtMs) return { names, warnings: [] }
  const detailsOf = await readReleaseDetails(stored)
  const known = releases.flatMap((release) => detailsOf(release).unusedVariables ?? [])
  const unused = names.filter((name) => !known.includes(name))
  // The edit may have been to one of these, so they are named after each.
  const fixed = given.filter(isFixed)
  const warnings = [
    unused.length > 0 &&
      `No component receives ${unused.join(', ')} from .env. If one needs it, add \`${unused[0]}: { from: env }\` to its \`secretEnv\`.`,
    fixed.length > 0 &&
      `The stack file sets ${fixed.join(', ')} under \`env\`, so the values in .env have no effect. To use one, move it to \`secretEnv\`.`,
  ].filter((one) => typeof one === 'string')
  return { names, warnings }
}
