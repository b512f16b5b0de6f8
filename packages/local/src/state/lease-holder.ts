import type { LeaseHolder } from '@windlass/target/target'
import { z } from 'zod'
import { type Claim, readClaim } from '../files/fenced-claim.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { isRunning, processIdentitySchema } from '../processes/process-identity.ts'

export const holderSchema = z.object({
  holder: z.string(),
  acquiredAtMs: z.number(),
  expiresAtMs: z.number(),
  process: processIdentitySchema,
})

const leaseFile = defineFile({
  name: 'lease/*',
  schema: holderSchema,
  onDamage: 'ignore',
  isVolatile: true,
  loss: 'The next command takes the lock. A command that still holds it notices that, and stops.',
})

export function presentHolder(home: Home, claim: Claim, nowMs: number): LeaseHolder | undefined {
  const stored = leaseFile.parse(claim.text, home.lease).value
  if (stored === undefined || stored.expiresAtMs <= nowMs || !isRunning(stored.process)) return undefined
  return { holder: stored.holder, acquiredAtMs: stored.acquiredAtMs, expiresAtMs: stored.expiresAtMs }
}

/** Whether a command holds the lock of a home. */
export function isLocked(home: Home): boolean {
  return presentHolder(home, readClaim(home.lease), Date.now()) !== undefined
}
