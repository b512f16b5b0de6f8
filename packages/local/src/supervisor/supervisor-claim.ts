import { type Claim, readClaim, takeClaim } from '../files/fenced-claim.ts'
import type { Home } from '../files/home.ts'
import { parseUnsynced } from '../files/json-document.ts'
import {
  identifyProcess,
  isRunning,
  type ProcessIdentity,
  processIdentitySchema,
} from '../processes/process-identity.ts'

export interface Supervisor {
  /** Number of its claim, unique among all supervisors of a home. */
  readonly number: number
  readonly process: ProcessIdentity
}

/** The current supervisor of a home; `undefined` if none runs. */
export function presentSupervisor(home: Home): Supervisor | undefined {
  const { number, text } = readClaim(home.supervisor)
  const process = aliveIn(home, text)
  return process && { number, process }
}

function aliveIn(home: Home, text: string): ProcessIdentity | undefined {
  const identity = parseUnsynced(text, processIdentitySchema, home.supervisor)
  return identity && isRunning(identity) ? identity : undefined
}

/** Makes this process the only supervisor of a home; `undefined` if there already is one. */
export function claimSupervision(home: Home): Claim | undefined {
  for (;;) {
    const previous = readClaim(home.supervisor)
    if (aliveIn(home, previous.text) !== undefined) return undefined
    const claim = takeClaim(home.supervisor, previous, JSON.stringify(identifyProcess(process.pid)))
    if (claim !== undefined) return claim
  }
}
