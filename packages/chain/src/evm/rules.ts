import type { Common } from '@ethereumjs/common'
import { type InstructionTable, instructionTable } from './instruction-table.ts'

/** What the interpreter takes for granted: the forks up to London by their meta EIPs, and parts of two later ones. */
const requiredEips = [
  ...[606, 607, 608, 609, 1013, 1679, 1716],
  ...[1559, 2718, 2929, 2930, 3198, 3529, 3541],
  ...[1153, 3651, 3855, 3860, 5656, 6780],
]

/** EIPs that it follows if they are active, and those that change only blocks or precompiled contracts. */
const optionalEips = [
  ...[4399, 4844, 7516, 7623, 7702, 7939],
  ...[1, 2384, 2537, 2565, 2935, 3554, 3675, 4345, 4788, 4895, 5133, 6110, 7002, 7251, 7594, 7685, 7691],
  ...[7823, 7825, 7883, 7892, 7918, 7934, 7951],
]

/** What differs between the chains and forks that the interpreter runs. */
export interface Rules {
  readonly chainId: bigint
  readonly instructions: InstructionTable
  /** Accounts can delegate to contracts (EIP-7702). */
  readonly hasDelegation: boolean
  /** Data has a minimum price (EIP-7623). */
  readonly hasDataFloor: boolean
  /** PREVRANDAO has replaced DIFFICULTY (EIP-4399). */
  readonly hasRandomness: boolean
}

const known = new WeakMap<Common, Rules | undefined>()

/** Returns the rules of the active EIPs; `undefined` if one that is required is missing or one is unknown. */
export function rulesOf(common: Common): Rules | undefined {
  if (!known.has(common)) known.set(common, createRules(common))
  return known.get(common)
}

function createRules(common: Common): Rules | undefined {
  const isActive = (eip: number) => common.isActivatedEIP(eip)
  const isKnown = (eip: number) => requiredEips.includes(eip) || optionalEips.includes(eip)
  if (!requiredEips.every(isActive) || !common['_activatedEIPsCache'].every(isKnown)) return undefined
  return {
    chainId: common.chainId(),
    instructions: instructionTable(isActive),
    hasDelegation: isActive(7702),
    hasDataFloor: isActive(7623),
    hasRandomness: isActive(4399),
  }
}
