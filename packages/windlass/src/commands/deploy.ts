import type { Stack } from '@windlass/stack/stack'
import { pinImages, takeComponents } from '@windlass/stack/with-components'
import type { CommandContext, CommandResult } from '../command.ts'
import { withRole } from '../release/clusters.ts'
import { deployResult } from '../release/deploy-result.ts'
import { type DeployFlags, deployStack } from '../release/deploy-stack.ts'
import { stackFiles } from '../release/text-file.ts'
import { loadWanted, runningStack, sayWarnings } from '../release/wanted-stack.ts'
import { openTarget, sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** The flags `--image` and `--component`. */
interface DescriptionFlags {
  /** Image references that replace those of the same repository. */
  readonly image?: readonly string[]
  /** The only components to change. */
  readonly component?: readonly string[]
}

/** Deploys a description, or keeps the previous release if that fails. With `dryRun` it only shows the plan. */
export async function deploy(
  options: DeployFlags & DescriptionFlags & { readonly file: string | undefined; readonly env?: string | undefined },
  context: CommandContext,
): Promise<CommandResult> {
  const wanted = await loadWanted(options, context)
  await using target = await openTarget(wanted.stack, context)
  const command = options.dryRun === true ? 'plan' : 'deploy'
  sayTarget(target, context, command, options.file ?? wanted.stack.name)
  sayWarnings(wanted.warnings, context)
  const described = await describedBy({ stack: wanted.stack, flags: options, target, context })
  const stack = await withRole({ stack: described, target }, options, context)
  const result = await deployStack({ stack, target, command, intent: { kind: 'deploy' }, flags: options, context })
  return deployResult(result, target)
}

/** Shows what a deploy would change. */
export const plan: typeof deploy = (options, context) => deploy({ ...options, dryRun: true }, context)

async function describedBy(options: {
  readonly stack: Stack
  readonly flags: DescriptionFlags
  readonly target: OpenedTarget
  readonly context: CommandContext
}): Promise<Stack> {
  const { flags, target, context } = options
  const { image: references = [], component: names = [] } = flags
  const wanted = pinImages({
    stack: options.stack,
    references,
    directory: context.directory,
    exists: stackFiles.exists,
  })
  if (names.length === 0) return wanted
  const running = await runningStack(target.records, context.interruption.drain)
  return takeComponents(running, wanted, names)
}
