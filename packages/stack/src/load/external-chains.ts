import { resolve } from 'node:path'
import { speaksEthereum } from '../components/custom-chain.ts'
import { addressesOf, type ExternalChain, externalChainSchema, loginsOfChain } from '../components/external-chain.ts'
import type { StackFinding } from '../finding.ts'
import { isRecord, recordAt } from '../path.ts'
import { schemaFindings } from '../schema-findings.ts'

type Fields = Readonly<Record<string, unknown>>

/**
 * Takes the chains with `client: external` out of the components as they are written. Whatever renders, starts or stops a
 * component therefore never sees them.
 */
export function separateExternalChains(written: Fields, directory: string) {
  const isExternal = (name: unknown) => {
    const { kind, client } = recordAt(written, [String(name)])
    return kind === 'chain' && client === 'external'
  }
  const findings: StackFinding[] = []
  const chains: Record<string, ExternalChain> = {}
  for (const name of Object.keys(written).filter(isExternal)) {
    findings.push(...schemaFindings(externalChainSchema, written[name], ['components', name]))
    const chain = externalChainSchema.safeParse(written[name]).data
    if (chain === undefined || chain.enabled === false) continue
    for (const login of loginsOfChain(chain)) if (login.from === 'file') login.path = resolve(directory, login.path)
    chains[name] = chain
  }
  const components: Record<string, unknown> = {}
  for (const [name, component] of Object.entries(written).filter(([name]) => !isExternal(name))) {
    components[name] = component
    if (!isRecord(component)) continue
    const changed: Record<string, unknown> = { ...withExternalSources(name, component, { chains, findings }) }
    for (const key of ['needs', 'talksTo']) {
      const names = changed[key]
      if (Array.isArray(names)) changed[key] = names.filter((other) => !isExternal(other))
    }
    components[name] = changed
  }
  return { chains, components, findings }
}

/** A detector follows an external chain by its addresses. */
function withExternalSources(
  name: string,
  component: Fields,
  { chains, findings }: { readonly chains: Readonly<Record<string, ExternalChain>>; readonly findings: StackFinding[] },
): Fields {
  if (component['kind'] !== 'detector' || !Array.isArray(component['sources'])) return component
  const changed: Record<string, unknown> = { ...component }
  changed['sources'] = component['sources'].map((source: unknown, index) => {
    const { kind, component: followed, ...settings } = recordAt(source, [])
    const chain = kind === 'node' && Object.hasOwn(chains, String(followed)) ? chains[String(followed)] : undefined
    if (chain === undefined) return source
    const path = ['components', name, 'sources', index, 'component']
    if (!speaksEthereum(chain.facts))
      findings.push({ path, message: 'is no chain with `facts: evm`', hint: 'The detector reads only EVM chains.' })
    else if (typeof chain.facts === 'object' && chain.facts.auth)
      findings.push({
        path,
        message: 'has `facts.auth`, which the detector cannot use',
        hint: 'Put the login into a secret address.',
      })
    const addresses = Object.values(chain.nodes).flatMap((node) => addressesOf(node)['rpc'] ?? [])
    const [secret, ...unused] = addresses.filter((address) => typeof address === 'object')
    if (unused.length > 0)
      findings.push({
        path,
        severity: 'warning',
        message: 'has several secret addresses, and the detector uses only the first',
        hint: 'Put the most reliable node first, or list all under `urlSecret` of an `external-node` source.',
      })
    const urlSecret = secret && `${followed}-address`
    if (urlSecret) changed['secrets'] = { ...recordAt(changed, ['secrets']), [urlSecret]: secret }
    return { ...settings, kind: 'external-node', urls: addresses.filter((one) => typeof one === 'string'), urlSecret }
  })
  return changed
}
