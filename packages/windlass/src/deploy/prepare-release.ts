import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { dependsOnRunning, renderStack } from '@windlass/render/render-stack'
import { partsOf } from '@windlass/rollout/component-state'
import { expectedRelease, latestRelease, readUsableReleases } from '@windlass/rollout/history'
import { readPresentRelease, readReusedDescription } from '@windlass/rollout/present-release'
import { withOnlyDeployed } from '@windlass/rollout/redescribe'
import type { Release } from '@windlass/rollout/release'
import { backupsIn, copiesIn } from '@windlass/stack/backups'
import { secretsOf } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { Rendered } from '@windlass/target/resource'
import { type Resource, secretSourcesAnnotation } from '@windlass/target/resource'
import { outdatedWorkloads } from '../conversions/outdated-workloads.ts'
import { codeOptionsOf } from '../load/code-options.ts'
import { readComposeProjects } from '../load/compose-projects.ts'
import { readSources } from '../load/read-sources.ts'
import { stackFileHere } from '../load/stack-file.ts'
import { sayWarnings } from '../load/wanted-stack.ts'
import { sayLines, sayWarningLines } from '../reporters/warning-lines.ts'
import { secretVariables } from '../target/env-files.ts'
import { checkControllerPods } from './check-controller-pods.ts'
import { keepClientDefaults, withDefaultsOfChangedJobs } from './client-defaults.ts'
import { refuseDamagedSecrets } from './damaged-secrets.ts'
import type { DeployOptions } from './deploy-options.ts'
import { renderDescription } from './render-description.ts'
import { startRulesOf } from './start-rules.ts'
import { unusedVariables } from './unused-variables.ts'

interface PreparedRelease {
  /** The stack with all that it refers to: compose projects, charts and manifests. */
  readonly stack: Stack
  /** Its resources, with the code and the secrets that they run with. */
  readonly prepared: Rendered
  /** The only components to change, with their parts. Without a release that runs, there are no others to keep. */
  readonly only: readonly string[] | undefined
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
  const present = options.only && (await readPresentRelease({ target, signal }, options.only))
  const { stack, compose, rendered, running } = await readAndRender(options, present)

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
  await refuseDamagedSecrets(options, prepared)
  const stored = { records: target.records, signal }
  const renewed = await withDefaultsOfChangedJobs(options.stack, { stack, prepared }, stored)
  if (renewed) return prepareRelease({ ...options, stack: renewed })
  const unused = isLocal && isWholeFile ? await unusedVariables(stack, context, stored) : undefined
  const whole = { description: stack, rendered: withRunningSecrets(prepared, running?.rendered) }
  const names = [...new Set([...(options.only ?? []), ...(changing ?? [])])]
  const isPartial = present?.description !== undefined
  return {
    stack,
    prepared: isPartial
      ? await withOnlyDeployed({ present, prepared: whole, names }, renderDescription)
      : whole.rendered,
    only: isPartial ? [...new Set([...partsOf(present, names), ...partsOf(whole, names)])] : undefined,
    composeFiles: compose.paths,
    isWholeFile,
    warnings: [...(unread ? [unread] : []), ...(unused?.warnings ?? [])],
    unusedVariables: unused?.names,
  }
}

async function readAndRender(
  { stack: described, command, target, flags, context }: DeployOptions,
  present: Release | undefined,
) {
  const signal = context.interruption.drain
  const { releases } = dependsOnRunning(described)
    ? await readUsableReleases({ records: target.records, signal })
    : { releases: [] }
  const compose = await readComposeProjects(described, context, target.hide)
  sayLines(compose.warnings, context)
  const stack = await readSources(await keepClientDefaults(compose.stack, target, context), {
    former: latestRelease(releases)?.description,
    lastBegun: await readReusedDescription({ target, signal }, releases),
    capabilities: target.capabilities,
    cluster: target,
    valueFlags: flags,
    demandsValueChoice: command === 'deploy' || command === 'plan',
    say: (notes) => sayLines(notes, context),
    warn: (warnings) => sayWarningLines(warnings, context),
    signal,
  })
  const running = present ?? expectedRelease(releases)
  const outdated = running && flags.updateImages ? outdatedWorkloads(running) : []
  const updated = outdated.filter((name) => flags.component?.includes(name) ?? true)
  const rendered = await renderStack(stack, running && { ...running, updated }, present ?? latestRelease(releases))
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
