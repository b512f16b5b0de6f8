import { durationText } from '@windlass/interfaces/duration-text'
import type { CommandContext, CommandResult } from '../command.ts'
import { wantsEventLines } from './event-lines.ts'

/** An image that a deploy builds, as `--json` shows it. */
export interface ReportedImage {
  readonly component: string
  /** The cluster pulls the image by this name, which has no digest until it is built. */
  readonly image: string
  readonly state: 'build' | 'built' | 'present' | 'kept'
}

interface StartedBuild {
  readonly component: string
  readonly image: string
  readonly builder: string
  readonly sameAs?: string | undefined
  readonly number: number
  readonly count: number
}

/** Prints the progress of builds on stderr, with every line of the builder. */
export function imageReporter(context: CommandContext) {
  const write = (event: object, text: string) =>
    context.terminal.stderr.write(`${wantsEventLines(context) ? JSON.stringify(event) : text}\n`)
  return {
    warn: (message: string) => write({ type: 'warning', message }, `warning: ${message}`),
    start(build: StartedBuild) {
      const { component, image, builder, sameAs, number, count } = build
      const work = sameAs ? `pushing the same build as ${image}` : `building ${image} with ${builder}`
      const startedAtMs = Date.now()
      write({ type: 'build-started', ...build }, `image ${number} of ${count}: ${work}`)
      return {
        line: (line: string) => write({ type: 'build-output', component, line }, `  ${component} | ${line}`),
        end(digest: string) {
          const took = durationText(Date.now() - startedAtMs)
          write({ type: 'build-finished', component, image, digest }, `image ${number} of ${count}: pushed in ${took}`)
        },
      }
    },
  }
}

/** The result of a plan or a deploy, with what is still to be built and what could be newer. */
export function withImageLines(result: CommandResult, images: readonly ReportedImage[]): CommandResult {
  if (images.length === 0) return result
  const kept = [...new Set(images.filter(({ state }) => state === 'kept').map(({ component }) => component))]
  const lines = [
    ...images
      .filter(({ state }) => state === 'build')
      .map(({ component, image }) => `would build and push for ${component}: ${image}`),
    ...(kept.length === 0
      ? []
      : [`kept the images of another version of Windlass: ${kept.join(', ')}; --update-images replaces them`]),
  ]
  const gap = lines.length > 0 && result.lines.length > 1 ? [''] : []
  return { ...result, data: { ...result.data, images }, lines: [...result.lines, ...gap, ...lines] }
}
