import { relative } from 'node:path'
import { ignoredPaths } from '@windlass/local/ignored-paths'
import { privateEnvFiles } from './project-variables.ts'

const mostNamed = 5

/** Says what a project in `folders` has today, or will need, and its new stack file in `directory` lacks. */
export function productionRemarks(folders: readonly string[], directory: string): readonly string[] {
  const ignored = folders
    .flatMap((folder) => ignoredPaths(folder).filter((path) => !privateEnvFiles.includes(relative(folder, path))))
    .map((path) => relative(directory, path))
  const named = [...ignored.slice(0, mostNamed), ...(ignored.length > mostNamed ? ['and more'] : [])].join(', ')
  return [
    ...(ignored.length > 0
      ? [`A release leaves out what Git ignores: ${named}. If a program keeps data there, list that under \`shared\`.`]
      : []),
    'There is no backup and no start at boot yet: add `backup` to what keeps data, and run `windlass up --boot`.',
  ]
}
