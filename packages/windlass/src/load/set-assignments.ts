import type { Path } from '@windlass/stack/path'
import { usageError } from '../command.ts'

/** The arguments of Helm's `--set` and `--set-string`. */
export type SetValues = Readonly<Record<'set' | 'setString', readonly string[]>>
type SetArguments = Partial<Record<keyof SetValues, readonly string[] | undefined>>

/** One `KEY=VALUE` of such an argument. */
export interface Assignment {
  readonly flag: keyof SetValues
  readonly key: string
  readonly text: string
}

/** A comma ends an assignment, unless it is escaped or inside a list in braces. */
const assignment = /((?:\\.|[^=,\\])+)=(?:\{(?:\\.|[^}\\])*\}|(?:\\.|[^,\\])*)/gs

/** Whether an argument consists of assignments. */
function isAssignments(argument: string): boolean {
  return /^[^=,]+=/.test(argument) && /^,*$/.test(argument.replaceAll(assignment, ''))
}

/** Throws `WINDLASS_USAGE` if an argument of `--set` or `--set-string` is malformed. The error quotes none, as it may be secret. */
export function checkSetArguments({ set = [], setString = [] }: SetArguments): void {
  if ([...set, ...setString].every(isAssignments)) return
  throw usageError(
    'An argument of --set or --set-string is not KEY=VALUE.',
    'Write it as for Helm: --set image.tag=2. A comma in a value needs a backslash before it.',
  )
}

/** Splits arguments into their assignments, in the order in which Helm applies them. */
export function assignmentsOf(values: SetArguments): Assignment[] {
  return (['set', 'setString'] as const).flatMap((flag) =>
    (values[flag] ?? []).flatMap((argument) =>
      [...argument.matchAll(assignment)].map(([text, key = '']) => ({ flag, key, text })),
    ),
  )
}

/** Returns the value of an assignment, without its escapes. */
export function assignedText({ key, text }: Assignment): string {
  return text.slice(key.length + 1).replaceAll(/\\(.)/gs, '$1')
}

export function argumentsOf(assignments: readonly Assignment[]): SetValues {
  const textsOf = (flag: keyof SetValues) => assignments.filter((one) => one.flag === flag).map(({ text }) => text)
  return { set: textsOf('set'), setString: textsOf('setString') }
}

export function helmArguments({ set = [], setString = [] }: Partial<SetValues> = {}): readonly string[] {
  return [...set.map((text) => `--set=${text}`), ...setString.map((text) => `--set-string=${text}`)]
}

/** Parses a key such as `ports[0].name`. A backslash escapes the next character. */
export function pathOfKey(key: string): Path {
  return [...key.matchAll(/\[(\d+)\]|((?:\\.|[^.[\\])+)/gs)].map(([, index, name = '']) =>
    index === undefined ? name.replaceAll(/\\(.)/gs, '$1') : Number(index),
  )
}

/** Whether two keys name the same value, or one names a part of the other. */
export function overlaps(one: Assignment, other: Assignment): boolean {
  const [path, otherPath] = [pathOfKey(one.key), pathOfKey(other.key)]
  return path.slice(0, otherPath.length).every((step, index) => step === otherPath[index])
}
