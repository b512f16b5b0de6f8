import { z } from 'zod'

const commandSchema = z
  .array(z.string(), { error: 'expected a list of words for each command: prepare: [[npm, ci], [npm, run, build]]' })
  .refine(([program]) => Boolean(program), 'expected a program and its arguments: [npm, ci]')

const sharedPathSchema = z
  .string()
  .refine(
    (path) => !path.startsWith('/') && !/[*?]|(^|\/)\.{1,2}\/*$|^$/.test(path),
    'expected a file or a directory relative to `directory`, without patterns: uploads',
  )

/** Fields of a service or a job that runs from release directories. None has a default, so that no earlier release changes. */
export const releaseDirectoryFields = {
  prepare: z
    .array(commandSchema)
    .optional()
    .describe(
      'On a local target: commands that install and build a copy of the sources, from which `run` starts: [[npm, ci]]; may be empty',
    ),
  shared: z
    .array(sharedPathSchema)
    .optional()
    .describe(
      'With `prepare`: files and directories with data, which stay in `directory` and are linked into each release',
    ),
  keepsFiles: z
    .boolean()
    .optional()
    .describe(
      'With `prepare`: whether each release gets the files that earlier ones have written; true, except for a job with outputs',
    ),
}
