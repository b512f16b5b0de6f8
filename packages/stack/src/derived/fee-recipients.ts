import type { StackFinding } from '../finding.ts'
import { isRecord, type Path, recordAt, valueAt } from '../path.ts'

/** Addresses up to this one are precompiled contracts, or reserved for them. */
const lastPrecompile = 0x1ffn

interface LostRecipient {
  /** The path begins with the name of the component. */
  readonly path: Path
  readonly network: string
  readonly address: string
  /** `is the zero address` */
  readonly flaw: string
}

/** Finds the fee recipients on public networks that have no owner, or that are among `mistyped`. */
export function lostRecipients(
  components: Readonly<Record<string, unknown>>,
  mistyped: readonly string[] = [],
): readonly LostRecipient[] {
  return Object.keys(components).flatMap((name) => {
    const { kind, node = name } = recordAt(components, [name])
    const path = kind === 'validator' ? [name, 'feeRecipient'] : [name, 'beacon', 'feeRecipient']
    const [network, address] = [valueAt(components, [String(node), 'network']), valueAt(components, path)]
    if (typeof network !== 'string' || typeof address !== 'string') return []
    const flaw = mistyped.includes(address) ? 'has a wrong checksum' : whyUnowned(address)
    return flaw ? { path, network, address, flaw } : []
  })
}

/** Finds the fee recipients with a wrong checksum anywhere in a description. Most have no recipient, and need not load the hash. */
export async function mistypedRecipients(description: unknown): Promise<readonly string[]> {
  const addresses = recipientsIn(description)
  if (addresses.length === 0) return []
  return addresses.filter((await import('@windlass/interfaces/address-checksum')).hasWrongChecksum)
}

/** Searches all levels, because the overrides of environments have recipients too. */
function recipientsIn(value: unknown): readonly string[] {
  if (!isRecord(value)) return []
  const { feeRecipient } = value
  const isAddress = typeof feeRecipient === 'string' && /^0x[0-9a-fA-F]{40}$/.test(feeRecipient)
  return [...(isAddress ? [feeRecipient] : []), ...Object.values(value).flatMap(recipientsIn)]
}

/** Describes a recipient whose fees would be lost as a warning of the stack file. */
export function recipientWarning({ path, flaw }: LostRecipient): StackFinding {
  return {
    severity: 'warning',
    path: ['components', ...path],
    message: `${flaw}, so the fees of its blocks may be lost`,
    hint: 'Copy the address from your wallet. In a stack with validators, a deploy refuses this one unless it runs already.',
  }
}

function whyUnowned(address: string): string | undefined {
  if (BigInt(address) === 0n) return 'is the zero address'
  return BigInt(address) <= lastPrecompile ? 'is the address of a precompiled contract' : undefined
}
