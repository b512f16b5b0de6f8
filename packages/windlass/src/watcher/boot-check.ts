import { writeSync } from 'node:fs'
import { dirname } from 'node:path'
import { systemClock } from '@windlass/facts/clock'
import { checkAfterPowerCut } from '@windlass/rollout/power-cut-check'
import { checkStart } from '@windlass/rollout/start-check'
import { openLocal } from '../target/open-local.ts'
import { waitingClock } from './waiting-clock.ts'

// The supervisor runs this program before each start of a signer. It prints as lines of JSON whether that key has voted elsewhere.
// Running stacks have recorded its path.

const [home = '', replica = '', endedAtMs, occasion, idleAtMs = 0] = process.argv.slice(2)
const target = openLocal({ home, directory: dirname(home), environment: process.env })
// On a busy machine, loading the client would use up the time that the witnesses have.
await import('@windlass/service/http-request')
const start = { replica, endedAtMs: Number(endedAtMs), idleAtMs: Number(idleAtMs) }
// The input ends with the supervisor.
process.stdin.on('end', () => process.exit(0)).resume()
const { signal } = new AbortController()
// The check after a power cut may compare the times of blocks for hours, so its clock must not fall behind.
const answers =
  occasion === 'power-cut'
    ? checkAfterPowerCut({ target, clock: systemClock, signal }, start)
    : checkStart({ target, clock: waitingClock, signal }, start)
const print = (answer: object) => writeSync(1, `${JSON.stringify(answer)}\n`)
print((await answers.next()).value ?? { state: 'unknown' })
for await (const answer of answers) print(answer)
process.exit(0)
