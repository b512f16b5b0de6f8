import { variableOfKey } from '../process-environment.ts'

/**
 * Whether a workload signs with a key that must run in one place only. The nodes of a chain that Windlass does not know are
 * `maybe`. Any other program is `undeclared` until its description has `signs`.
 */
export const signings = ['yes', 'maybe', 'undeclared', 'no'] as const
export type Signing = (typeof signings)[number]

/** The fields of a component that decide whether it signs. */
export interface SigningFields {
  readonly kind?: string | undefined
  /** Compose projects, manifests and charts may say it for each service or object, by its name. */
  readonly signs?: boolean | Readonly<Record<string, boolean>> | undefined
  readonly signing?: boolean | undefined
  readonly signers?: unknown
  readonly facts?: unknown
  readonly env?: Readonly<Record<string, string>> | undefined
  readonly chains?: Readonly<Record<string, AdoptedNodes>> | undefined
}

interface AdoptedNodes {
  readonly signs?: boolean | undefined
  readonly services?: readonly string[] | undefined
}

/**
 * The one definition of "it signs". `part` names a service of a compose project, or an object of manifests or of a chart.
 * Without it, the part that is most likely to sign answers for the component.
 */
export function signingOf(component: SigningFields, part?: string): Signing {
  const parts = part === undefined ? namedParts(component) : []
  if (parts.length > 0) {
    const found = parts.map((name) => signingOf(component, name))
    return signings.find((signing) => found.includes(signing)) ?? 'undeclared'
  }
  const { kind, signs, chains = {}, env = {} } = component
  const [, nodes] = Object.entries(chains).find(([name, { services = [name] }]) => services.includes(part ?? '')) ?? []
  const declared = [typeof signs === 'object' ? signs[part ?? ''] : signs, nodes?.signs]
  if (declared.includes(false)) return 'no'
  if (declared.includes(true)) return 'yes'
  if (kind === 'validator') return component.signing === false ? 'no' : 'yes'
  if (nodes !== undefined || component.facts !== undefined) return 'maybe'
  if (kind !== 'chain') return 'undeclared'
  return component.signers !== undefined || variableOfKey('signerKeyFile') in env ? 'yes' : 'no'
}

export function maySign(signing: Signing): boolean {
  return signing === 'yes' || signing === 'maybe'
}

function namedParts({ signs, chains = {} }: SigningFields): readonly string[] {
  const nodes = Object.entries(chains).flatMap(([name, { services = [name] }]) => services)
  return [...nodes, ...(typeof signs === 'object' ? Object.keys(signs) : [])]
}
