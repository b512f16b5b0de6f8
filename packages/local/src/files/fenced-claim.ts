import { randomUUID } from 'node:crypto'
import { linkSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'
import { listFiles, readFileIfPresent, writeFileAtomic } from './atomic-file.ts'
import { withRoom } from './disk-reserve.ts'

/**
 * A claim that one process holds at a time, stored as numbered files in its own directory: the highest number is
 * current.
 *
 * A process that finds the holder of claim N gone creates file N + 1, which the file system allows exactly one process
 * to do. Numbers only grow, and a released claim stays as an empty file. A process that slept between reading and
 * claiming therefore always finds a higher number than its own, and never takes a claim that another process has taken
 * over.
 */
export interface Claim {
  /** 0 if there has never been a claim. */
  readonly number: number
  /** The text is empty if the claim is free. */
  readonly text: string
}

export function readClaim(directory: string): Claim {
  for (;;) {
    const number = highestIn(directory)
    const text = number === 0 ? '' : readFileIfPresent(join(directory, String(number)))
    // If the file has been deleted meanwhile, a higher number has replaced it.
    if (text !== undefined) return { number, text }
  }
}

/** Takes the claim over from `previous`, which was found to be free; `undefined` if another process was faster. */
export function takeClaim(directory: string, previous: Claim, text: string): Claim | undefined {
  const number = previous.number + 1
  const path = join(directory, String(number))
  if (!createWhole(directory, path, text)) return undefined
  if (!holdsClaim(directory, number)) {
    deleteOwn(path)
    return undefined
  }
  for (const lower of numbersIn(directory)) if (lower < number) deleteOwn(join(directory, String(lower)))
  return { number, text }
}

export function holdsClaim(directory: string, number: number): boolean {
  return highestIn(directory) === number
}

/** Replaces the text of a claim that is held; false if it has been taken over. */
export function rewriteClaim(directory: string, number: number, text: string): boolean {
  if (!holdsClaim(directory, number)) return false
  writeFileAtomic(join(directory, String(number)), text, { durable: false })
  return holdsClaim(directory, number)
}

/** Releases a claim that is held. */
export function giveUpClaim(directory: string, number: number): void {
  rewriteClaim(directory, number, '')
}

/** Creates a file with all of its text at once; false if it already exists. */
function createWhole(directory: string, path: string, text: string): boolean {
  const temporary = join(directory, `.${randomUUID()}`)
  try {
    writeFileAtomic(temporary, text, { durable: false })
    withRoom(path, () => linkSync(temporary, path))
    return true
  } catch (error) {
    if (systemCode(error) === 'EEXIST') return false
    throw error
  } finally {
    deleteOwn(temporary)
  }
}

function numbersIn(directory: string): number[] {
  return listFiles(directory)
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
}

function highestIn(directory: string): number {
  return Math.max(0, ...numbersIn(directory))
}
