import type { Hold } from '@windlass/rollout/change-context'
import { inTurn, queueDeploy } from '@windlass/rollout/component-lock'
import { outputsInUse } from '@windlass/rollout/deploy-progress'
import { readPublicOutputs } from '@windlass/rollout/public-outputs'
import { pinImages, takeComponents } from '@windlass/stack/with-components'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { deployFile, headingOfDeploy } from '../deploy/deploy-file.ts'
import type { DeployFlags } from '../deploy/deploy-options.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import { interruptUpgrade } from '../deploy/upgrade/cancel-upgrade.ts'
import { withRole } from '../failover/clusters.ts'
import { withImages } from '../images/with-images.ts'
import { checkSetValueFlags } from '../load/set-values.ts'
import { stackFiles } from '../load/text-file.ts'
import { loadWanted, presentStack, runningStack, sayWarnings } from '../load/wanted-stack.ts'
import { delayReporter, procedureOf } from '../operate/procedure.ts'
import { routeLines, serviceAddresses, serviceAddressLines, worthNaming } from '../operate/service-addresses.ts'
import { withOutputsShown } from '../operate/shown-outputs.ts'
import { withImageLines } from '../reporters/image-reporter.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'
import { envFileWarnings } from '../target/env-files.ts'
import { openTarget, sayTarget } from '../target/open-target.ts'

/** The flags that select images and components. */
interface DescriptionFlags {
  /** Image references that replace those of the same repository. */
  readonly image?: readonly string[]
  /** Whether the images of Windlass become those of this version. */
  readonly updateImages?: boolean
  /** The services whose tags are pulled again; `true` for all but databases and signers. */
  readonly pull?: true | readonly string[]
  /** Whether to stop once the images are in the registry. */
  readonly buildOnly?: boolean
  /** The only components to change. */
  readonly component?: readonly string[]
}

export type DeployArguments = DeployFlags & DescriptionFlags & { readonly file: string | undefined }

/** Deploys a description, or keeps the previous release if that fails. With `dryRun` it only shows the plan. */
export async function deploy(options: DeployArguments, context: CommandContext): Promise<CommandResult> {
  const { image: references = [], component: only, updateImages: update } = options
  const loaded = await loadWanted({ ...options, isToDeploy: true }, context)
  await using target = await openTarget(loaded.stack, context)
  const access = { target, signal: context.interruption.drain }
  const command = options.dryRun === true ? 'plan' : 'deploy'
  sayTarget(target, context, command, options.file ?? loaded.stack.name)
  const queued = only && !options.dryRun && !options.buildOnly ? await queueDeploy(access, only) : undefined
  sayWarnings(loaded.warnings, context)
  if (loaded.stack.target !== 'local') sayWarningLines(envFileWarnings(context), context)
  if (options.pull) await (await import('../compose/pull-tags.ts')).pullTags(options, target, context)
  const pinned = pinImages({ stack: loaded.stack, references, directory: context.directory, exists: stackFiles.exists })
  const { stack: wanted, images } = await withImages(pinned, target, context, {
    build: !options.dryRun,
    update,
    updatesWatcher: true,
    only,
  })
  if (options.buildOnly) {
    const lines = images.map(({ component, image }) => `${component}: ${image}`)
    return done({ images }, lines.length > 0 ? lines : ['no component has an image to build'])
  }
  const run = async (hold?: Hold) => {
    const running = only && ((await presentStack(access, only)) ?? (await runningStack(target.records, access.signal)))
    const chosen = only ? takeComponents(running, wanted, only) : wanted
    checkSetValueFlags(chosen, options)
    const stack = await withRole({ stack: chosen, target, hold }, options, context)
    const intent = { kind: 'deploy' } as const
    return { stack, result: await deployFile({ stack, target, command, intent, flags: options, context, only, hold }) }
  }
  if (queued && options.cancelUpgrade) await interruptUpgrade({ target, context })
  const { stack, result } = queued
    ? await inTurn(
        procedureOf(command, target, context, delayReporter(context)),
        { ...queued, ...headingOfDeploy(wanted, options, context) },
        run,
      )
    : await run()
  // The release has ended, so a first Ctrl-C must not hide its result.
  const signal = context.interruption.force
  const release = result.state === 'deployed' || result.state === 'unchanged' ? result.release : undefined
  const outputs = outputsInUse(await readPublicOutputs(target, release, signal), release)
  const completed = (shown: CommandResult) => withImageLines(withOutputsShown(shown, outputs), images)
  if (result.state !== 'deployed') return completed(deployResult(result, target))
  if (stack.target !== 'local') return completed(deployResult(result, target, routeLines(stack)))
  const { resources } = await target.observe({ signal })
  const services = serviceAddresses(stack, resources)
  const named = serviceAddressLines(serviceAddresses(stack, worthNaming(stack, result.plan, resources)))
  const shown = deployResult(result, target, named)
  const details = [...(shown.details ?? []), ...serviceAddressLines(services)]
  return completed({ ...shown, details, data: { ...shown.data, services } })
}

/** Shows what a deploy would change. */
export const plan: typeof deploy = (options, context) => deploy({ ...options, dryRun: true }, context)
