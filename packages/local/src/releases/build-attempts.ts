import { join } from 'node:path'
import { crashLines } from '@windlass/interfaces/log-text'
import type { BuildAttempt } from '@windlass/target/builds'
import { z } from 'zod'
import { type Home, setNameOf } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { readRange, sizeOf } from '../logs/file-ranges.ts'
import { identifyProcess, isRunning, processIdentitySchema } from '../processes/process-identity.ts'
import { releasesOf } from '../state/release-directories.ts'

/* Records the builds that have not led to a release, so that other commands can show them. Write only under the lock. */

const attemptSchema = z.object({
  id: z.string(),
  component: z.string(),
  command: z.string(),
  state: z.enum(['running', 'failed', 'interrupted']),
  startedAtMs: z.number(),
  isSuperseded: z.boolean(),
  log: z.array(z.string()),
  /** The process of the deploy. */
  owner: processIdentitySchema.optional(),
})
const recordSchema = z.object({ version: z.literal(1), attempts: z.array(attemptSchema) })

const attemptsFile = defineFile({
  name: 'programs/releases/attempts.json',
  schema: recordSchema,
  onDamage: 'ignore',
  isVolatile: true,
  loss: 'Earlier builds are not listed.',
})

type StoredAttempt = z.infer<typeof attemptSchema>

const keptAttempts = 10
const keptLines = 20
const readBytes = 32_768

export const attemptsRecordOf = (home: Home) => attemptsFile.pathIn(home)
export const buildLogOf = (componentDirectory: string) => join(componentDirectory, 'build.log')

export function readAttempts(home: Home): readonly BuildAttempt[] {
  return readStored(home).map(({ id: _, owner: __, ...attempt }) => attempt)
}

/** Marks all attempts as past. Call it before the builds of a deploy, which overwrite the logs. */
export function supersedeAttempts(home: Home): void {
  const attempts = readStored(home)
  if (attempts.every(({ isSuperseded }) => isSuperseded)) return
  write(
    home,
    attempts.map((attempt) => ({ ...attempt, isSuperseded: true })),
  )
}

/** Records the command that a build is running. */
export function recordRunning(
  home: Home,
  build: Pick<StoredAttempt, 'id' | 'component' | 'command' | 'startedAtMs'>,
): void {
  const ended = readStored(home).filter(({ state }) => state !== 'running')
  write(home, [
    ...ended,
    { ...build, state: 'running', isSuperseded: false, log: [], owner: identifyProcess(process.pid) },
  ])
}

/** Records why the running build has ended without a result. */
export function recordFailure(home: Home, state: 'failed' | 'interrupted'): void {
  const attempts = readStored(home)
  const last = attempts.at(-1)
  if (last?.state !== 'running') return
  write(home, attempts.with(-1, { ...last, state }))
}

/** Drops all attempts of a resource whose build has succeeded, because its release follows. */
export function recordSuccess(home: Home, id: string): void {
  const attempts = readStored(home)
  const others = attempts.filter((attempt) => attempt.id !== id)
  if (others.length < attempts.length) write(home, others)
}

/** Reads the end of a build's log, with the error that it reports. */
export function lastBuildLines(logPath: string): string[] {
  const size = sizeOf(logPath)
  const text = readRange(logPath, Math.max(0, size - readBytes), size).toString()
  return crashLines(text.split('\n'), keptLines).filter((line) => !/^\s+at /.test(line))
}

/** A damaged record counts as empty, because it must not prevent a deploy. */
function readStored(home: Home): readonly StoredAttempt[] {
  const { attempts = [] } = attemptsFile.read(attemptsRecordOf(home)) ?? {}
  return attempts.map((attempt) => {
    if (attempt.state !== 'running') return attempt
    const log = lastBuildLines(buildLogOf(join(releasesOf(home), setNameOf(attempt.id))))
    return { ...attempt, log, state: attempt.owner && isRunning(attempt.owner) ? 'running' : 'interrupted' }
  })
}

function write(home: Home, attempts: readonly StoredAttempt[]): void {
  attemptsFile.write(attemptsRecordOf(home), { version: 1, attempts: attempts.slice(-keptAttempts) })
}
