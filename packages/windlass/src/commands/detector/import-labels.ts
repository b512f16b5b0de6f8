import { resolve } from 'node:path'
import { importedSchema, type PastCase } from '@windlass/detect/label-schemas'
import { readPastCases } from '@windlass/detect/past-cases'
import { type CommandContext, type CommandResult, done } from '../../command.ts'
import { type FileFlags, fileOptionsOf } from '../../load/column-flags.ts'
import { type DetectorFlags, withDetector } from '../../operate/call-detector.ts'
import { changingLabels } from './change-labels.ts'

interface ImportFlags extends DetectorFlags, FileFlags {
  readonly cases: string
  readonly label?: PastCase['label']
  readonly note?: string
  readonly author?: string
}

/** Stores the cases of a file as labels: all of them, or none. */
export function importLabels(options: ImportFlags, context: CommandContext): Promise<CommandResult> {
  const { cases: path, label, note, author, ...flags } = options
  return withDetector(flags, context, async (ask, settings) => {
    const notes: string[] = []
    const cases = await readPastCases({
      file: { kind: 'file', path: resolve(context.directory, path), ...fileOptionsOf(options) },
      label,
      assets: settings?.assets,
      ownAddresses: settings?.ownAddresses,
      onNote: (text) => notes.push(text),
      signal: context.interruption.drain,
    })
    const request = { method: 'POST', path: '/api/v1/labels/import', body: { cases, note, author } } as const
    const counts = await changingLabels(ask)({ ...request, answer: importedSchema })
    return done({ ...counts, notes }, [
      ...notes.map((text) => `note: ${text}`),
      `labels: ${counts.added} added, ${counts.replaced} replaced, ${counts.unchanged} unchanged`,
      '`windlass labels list` shows what the detector has learned from each.',
    ])
  })
}
