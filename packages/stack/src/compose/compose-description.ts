import { basename } from 'node:path'
import { nameFrom } from '../components/name.ts'

/** What chooses the services of a compose project; compose finds the files itself if there are none. */
export interface ComposeChoice {
  readonly files: readonly string[]
  readonly profiles?: readonly string[] | undefined
  readonly envFiles?: readonly string[] | undefined
}

/** The names under which compose looks for its file. */
export const composeFileNames = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml']

/** Whether a text is a compose file. It is not parsed, since compose has tags of its own. */
export function isComposeText(text: string): boolean {
  const has = (keys: string) => new RegExp(`^(\\{?\\s*"(${keys})"|'?(${keys})'?)\\s*:`, 'm').test(text)
  return has('services|include') && !has('components|apiVersion') && !text.includes('"components"')
}

/** The description of a stack that is one compose project in `directory`. */
export function composeDescription(directory: string, choice: ComposeChoice): object {
  return { name: nameFrom(basename(directory)), components: { compose: { kind: 'compose', ...choice } } }
}
