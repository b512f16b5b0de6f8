import { z } from 'zod'
import { type Claim, readClaim, takeClaim } from '../files/fenced-claim.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import {
  identifyProcess,
  isRunning,
  type ProcessIdentity,
  processIdentitySchema,
} from '../processes/process-identity.ts'

/** Raise it with every change of what a supervisor reads or does: a command replaces a supervisor with a lower one. */
export const supervisorVersion = 21

/** Asks a supervisor to record at once which files programs have written. */
export const checkSignal = 'SIGUSR2'

/** Asks a supervisor to stop all programs in order, and to leave what is wanted on record. */
export const haltSignal = 'SIGINT'

/** Unknown fields are allowed, so that a running supervisor of a later version is recognised. */
const claimSchema = z.object({ ...processIdentitySchema.shape, version: z.int().default(0) })

const claimFile = defineFile({
  name: 'supervisor/*',
  schema: claimSchema,
  onDamage: 'ignore',
  isVolatile: true,
  loss: 'The supervisor ends, and the next change starts one that adopts the processes.',
})

export interface Supervisor {
  /** Number of its claim, unique among all supervisors of a home. */
  readonly number: number
  readonly process: ProcessIdentity
  readonly version: number
}

/** The current supervisor of a home; `undefined` if none runs. */
export function presentSupervisor(home: Home): Supervisor | undefined {
  const { number, text } = readClaim(home.supervisor)
  const alive = aliveIn(home, text)
  return alive && { number, process: { pid: alive.pid, started: alive.started }, version: alive.version }
}

function aliveIn(home: Home, text: string): z.infer<typeof claimSchema> | undefined {
  const identity = claimFile.parse(text, home.supervisor).value
  return identity && isRunning(identity) ? identity : undefined
}

/** Makes this process the only supervisor of a home; `undefined` if there already is one. */
export function claimSupervision(home: Home): Claim | undefined {
  for (;;) {
    const previous = readClaim(home.supervisor)
    if (aliveIn(home, previous.text) !== undefined) return undefined
    const text = JSON.stringify({ ...identifyProcess(process.pid), version: supervisorVersion })
    const claim = takeClaim(home.supervisor, previous, text)
    if (claim !== undefined) return claim
  }
}
