import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join, relative, resolve } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { stackJsonSchema } from '@windlass/stack/json-schema'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { nextStep, readTemplate, type TemplateName } from '../release/stack-template.ts'

/** Writes a commented description to start with and, beside it, the JSON Schema that gives editors completion. */
export async function init(
  options: { readonly file: string; readonly from: TemplateName; readonly force: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  const template = { name: options.from, file: options.file }
  const path = resolve(context.directory, options.file)
  const schemaPath = join(dirname(path), 'windlass.schema.json')
  if (!options.force && existsSync(path)) {
    throw new CodedError('WINDLASS_FILE_EXISTS', `${options.file} already exists and was not changed.`, {
      hint: 'Choose another file, or overwrite this one with --force.',
    })
  }
  await mkdir(dirname(path), { recursive: true })
  await writeFile(schemaPath, `${JSON.stringify(stackJsonSchema(), null, 2)}\n`)
  await writeFile(path, await readTemplate(template))
  const written = [path, schemaPath].map((file) => relative(context.directory, file))
  return done({ written }, [`Wrote ${written.join(' and ')}.`, nextStep(template)])
}
