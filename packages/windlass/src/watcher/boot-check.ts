import { dirname } from 'node:path'
import { systemClock as clock } from '@windlass/facts/clock'
import { askBeforeStart } from '@windlass/rollout/start-check'
import { openLocal } from '../target/open-local.ts'

// The supervisor runs this program before each start of a signer. It prints as JSON whether that key has voted elsewhere.
// Running stacks have recorded its path, and the supervisor of 0.3.0 passes only the first two arguments.

const [home = '', replica = '', endedAtMs = Date.now(), occasion = 'boot'] = process.argv.slice(2)
const target = openLocal({ home, directory: dirname(home), environment: process.env })
// On a busy machine, loading the client would use up the time that the witnesses have.
await import('@windlass/service/http-request')
const start = { replica, endedAtMs: Number(endedAtMs), isAtBoot: occasion === 'boot' }
const answer = await askBeforeStart({ target, clock, signal: new AbortController().signal }, start)
process.stdout.write(JSON.stringify(answer ?? { state: 'unknown' }), () => process.exit(0))
