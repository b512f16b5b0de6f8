import { findOnPath } from '../files/find-on-path.ts'
import type { DesiredSet } from '../state/desired-set.ts'

/** Up to format 4, only the PATH of a program was recorded. Returns the interpreter there, unless the command has the same `path`. */
export function unrecordedInterpreter(
  name: string,
  { PATH }: DesiredSet['inherited'],
  path: string,
): string | undefined {
  return PATH === undefined || PATH === path ? undefined : findOnPath(name, PATH)
}
