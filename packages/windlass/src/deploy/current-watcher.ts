import { expectedRelease, readIntactReleases } from '@windlass/rollout/history'
import { outdatedWatcher } from '@windlass/rollout/outdated-watcher'
import { watcherIn } from '@windlass/rollout/release'
import { readsNewReleases } from '@windlass/rollout/watcher-findings'
import { withImagesAt } from '@windlass/stack/references'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { withImages } from '../images/with-images.ts'
import { loadCurrentFile } from '../load/wanted-stack.ts'
import { procedureOf } from '../operate/procedure.ts'
import { stepReporter } from '../reporters/rollout/step-reporter.ts'
import type { DeployOptions } from './deploy-options.ts'

/**
 * Replaces a watcher in a cluster that could not read the release of this deploy, and returns the deploy with its new image. Throws
 * `ROLLOUT_WATCHER_OUTDATED`, or the error of its build.
 */
export async function withCurrentWatcher(options: DeployOptions): Promise<DeployOptions> {
  const { stack, target, command, flags, context, hold } = options
  const wanted = watcherIn(stack)
  if (target.place === undefined || wanted === undefined) return options
  const stored = { records: target.records, signal: context.interruption.drain }
  const running = expectedRelease(await readIntactReleases(stored))?.description
  const name = watcherIn(running)
  using reporter = stepReporter(context)
  const procedure = { ...procedureOf(command, target, context, reporter), observe: undefined, hold }
  if (name === undefined || (await readsNewReleases(procedure, name)) !== false) return options

  const former = componentsIn(running)[name]?.image
  const image = imageOf(stack, wanted) === former ? await imageInFile(options, wanted) : imageOf(stack, wanted)
  if (image === undefined || image === former)
    throw outdatedWatcher(
      name,
      'Deploy the stack file, in which the watcher needs a `registry` or an `image` of this version.',
    )
  if (!flags.dryRun) {
    const { replaceWatcherImage } = await import('@windlass/rollout/replace-watcher-image')
    await replaceWatcherImage(procedure, name, image)
  }
  return { ...options, stack: withImagesAt(stack, [{ component: wanted, path: ['image'], image }]) }
}

/** `set` and a deploy of other components take the watcher from the running release, so only the file knows its new image. */
async function imageInFile(
  { stack, target, flags, context }: DeployOptions,
  name: string,
): Promise<string | undefined> {
  const environment = [stack.environment, stack.cluster].filter(Boolean).join('/')
  const file = await loadCurrentFile(flags.file, { ...stack, environment }, context)
  const built = file && (await withImages(file, target, context, { build: !flags.dryRun, update: true, only: [name] }))
  return built && imageOf(built.stack, name)
}

function imageOf({ components }: Stack, name: string): string | undefined {
  const component = components[name]
  return component?.kind === 'watcher' ? component.image : undefined
}
