import { existsSync } from 'node:fs'
import { dirname, sep } from 'node:path'
import { z } from 'zod'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'

/** The former and the present path of a directory. */
export interface Move {
  readonly from: string
  readonly to: string
}

const formerHomesSchema = z.object({ version: z.literal(1), roots: z.array(z.string()) })

const recordFile = defineFile({
  name: 'records/former-homes.json',
  schema: formerHomesSchema,
  onDamage: 'ignore',
  spare: 'if-damaged',
  loss: 'The former paths of the state directory are unknown.',
})

const recordOf = (home: Home) => recordFile.pathIn(home)

/** The paths that a home had before it was moved or copied. */
export function formerRootsOf(home: Home): readonly string[] {
  return recordFile.read(recordOf(home))?.roots ?? []
}

export function recordFormerRoot(home: Home, root: string): void {
  const roots = [...new Set([...formerRootsOf(home), root])]
  recordFile.write(recordOf(home), { version: 1, roots })
}

/** A copy of a JSON value with each text changed. */
export function withTexts<T>(value: T, change: (text: string) => string): T {
  return JSON.parse(JSON.stringify(value), (_, part) => (typeof part === 'string' ? change(part) : part)) as T
}

/** Lists the paths that a directory of the project had before each move. */
export function formerPathsOf(home: Home, directory: string): string[] {
  return formerRootsOf(home).map((root) => inMovedProject(directory, { from: home.root, to: root }))
}

function isWithin(path: string, directory: string): boolean {
  return (path + sep).startsWith(directory + sep)
}

/** Follows the move of a home in a text. Such a path may stand anywhere in it, where `$(WINDLASS_DATA_DIR)` stood. */
export function inMovedHome(text: string, { from, to }: Move): string {
  return text.split(from + sep).join(to + sep)
}

/** Follows the move of a home in a text, and that of the project around it. */
export function inMovedProject(text: string, move: Move): string {
  const [from, to] = [dirname(move.from), dirname(move.to)]
  if (text.includes(move.from + sep) || !isWithin(text, from)) return inMovedHome(text, move)
  return to + text.slice(from.length)
}

/** Works like {@link inMovedProject}, but a path stays if its file has not come along: a home may have been moved alone. */
export function afterMove(text: string, move: Move): string {
  const moved = inMovedProject(text, move)
  const hasFollowed = moved !== text && (existsSync(moved) || !existsSync(dirname(move.from)))
  return hasFollowed ? moved : inMovedHome(text, move)
}
