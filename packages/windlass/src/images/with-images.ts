import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import type { ImageOptions, StackImages } from './stack-images.ts'

/** See `provideImages`. Most stacks have nothing to build, and do not load it. */
export async function withImages(
  { builds, ...stack }: Stack,
  { place, records }: Pick<OpenedTarget, 'place' | 'records'>,
  context: CommandContext,
  options: ImageOptions = {},
): Promise<StackImages> {
  if (builds === undefined || place === undefined) return { stack, images: [] }
  const { provideImages } = await import('./stack-images.ts')
  return provideImages({ stack, builds, place, records }, context, options)
}

/** See `tagImages`. */
export async function withImageTags({ builds, ...stack }: Stack, context: CommandContext): Promise<StackImages> {
  if (builds === undefined) return { stack, images: [] }
  return (await import('./stack-images.ts')).tagImages(stack, builds, context)
}
