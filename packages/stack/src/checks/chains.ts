import type { StackFinding } from '../finding.ts'
import { trafficSettingsSchema } from '../program.ts'
import { quorumOf } from '../replicas.ts'
import { schemaFindings } from '../schema-findings.ts'
import { type Check, eachComponent, type Findings } from './system.ts'

/** Minimum number of nodes that keeps a majority while one is lost or replaced. */
const minNodes = 3

/**
 * Reports chains that cannot lose a node, on this machine only as a warning. If a chain spans several clusters, reports
 * those whose loss it does not survive, and nodes that the other clusters cannot reach.
 */
export const checkChainSize = eachComponent(({ draft, system, name }) => {
  // The quorum of a public network does not depend on one operator.
  if (draft.kind !== 'chain' || typeof draft.network === 'string' || draft.facts !== undefined) return []
  const { replicas = minNodes } = draft
  const others = system.elsewhere[name] ?? []
  const remaining = others.reduce((sum, { nodes }) => sum + nodes, 0)
  const total = replicas + remaining
  // A user who runs a single node on one machine expects no quorum.
  if (total === 1 && system.target === 'local') return []
  if (total < minNodes)
    return {
      path: ['replicas'],
      severity: system.target === 'local' ? 'warning' : 'error',
      message: `with fewer than ${minNodes} nodes, the loss of one loses the quorum`,
      hint:
        system.target === 'local'
          ? `Set at least ${minNodes} nodes for a network that shall survive it.`
          : `In a cluster, set at least ${minNodes} nodes.`,
    }
  const findings: StackFinding[] = others
    .filter(({ peer }) => peer === undefined)
    .map(({ cluster }) => ({
      path: [],
      at: 'key',
      message: `has nodes in ${cluster}, where the others cannot find them`,
      hint: `Set \`clusters.${cluster}.domain\`, under which external-dns publishes them, or the address of their load balancer.`,
    }))
  if (remaining > 0 && remaining < quorumOf(total))
    findings.push({
      path: ['replicas'],
      severity: 'warning',
      message: `the loss of this cluster stops the chain: ${remaining} of ${total} nodes remain, and ${quorumOf(total)} are needed`,
      hint: 'Only a third cluster lets a chain survive the loss of any one of them.',
    })
  return findings
})

/** Reports custom chains without a program for their target, and components that take them for a chain of Ethereum. */
export const checkCustomChains = eachComponent(({ draft, system }): Findings => {
  const isCustom = (name: string) => {
    const other = system.drafts.get(name)
    return other?.kind === 'chain' && other.facts !== undefined
  }
  if (draft.kind === 'detector')
    return (draft.sources ?? []).map((source, index): Findings => {
      if (!('component' in source) || !isCustom(source.component)) return []
      const hint =
        'If it has the JSON-RPC of Ethereum, write `{ kind: external-node, urls: [URL] }` with the address of a node.'
      return {
        path: ['sources', index, 'component'],
        message: 'is a custom chain, which a detector cannot follow',
        hint,
      }
    })
  if (draft.kind !== 'chain' || draft.facts === undefined || system.target === undefined) return []
  const isLocal = system.target === 'local'
  if (draft.image === 'builtin:chain')
    return {
      path: [],
      at: 'key',
      message: 'has no program',
      hint: isLocal ? 'Set `run` or `image`.' : 'Set `image` or `build`.',
    }
  const key = isLocal && draft.run !== undefined ? 'run' : 'image'
  if (draft.upgrade === undefined || draft.upgrade[key] !== undefined) return []
  const message = `has no \`${key}\`, so the nodes of ${system.environment} would keep their program`
  return { path: ['upgrade'], at: 'key', message, hint: `Set \`upgrade.${key}\`.` }
})

/** Reports upgrades that are out of order, share a height, or change nothing. */
export const checkUpgrades = eachComponent(({ draft }) => {
  const upgrades = draft.kind === 'chain' ? (draft.consensus?.upgrades ?? []) : []
  return upgrades.flatMap((upgrade, index) => {
    const path = ['consensus', 'upgrades', index, 'height']
    const before = upgrades[index - 1]?.height ?? 0
    const findings: StackFinding[] = []
    if (Object.keys(upgrade).length === 1)
      findings.push({
        path: path.slice(0, -1),
        message: `the upgrade at height ${upgrade.height} changes no rule`,
        hint: 'Add the rules that change, or remove the upgrade.',
      })
    if (upgrades.findIndex((other) => other.height === upgrade.height) < index)
      findings.push({
        path,
        message: `there are two upgrades at height ${upgrade.height}`,
        hint: 'Merge them, or move one to another height.',
      })
    else if (upgrade.height < before)
      findings.push({
        path,
        message: `height ${upgrade.height} comes after height ${before}`,
        hint: 'Sort the upgrades by height.',
      })
    return findings
  })
})

/** Reports funded development accounts in production: their keys are public. */
export const checkDevelopmentAccounts = eachComponent(({ draft, system }) => {
  if (system.tier !== 'production') return []
  const accounts = draft.kind === 'chain' ? (draft.consensus?.developmentAccounts ?? 0) : 0
  if (accounts === 0) return []
  return {
    path: ['consensus', 'developmentAccounts'],
    message: `funds ${accounts} accounts in ${system.environment} whose private keys are public`,
    hint: 'Set it to 0, and fund your own accounts under `alloc`.',
  }
})

/** Reports a key that two validators would sign with, which costs the deposit, and validators without a node to ask. */
export const checkValidators: Check = ({ drafts, elsewhere }) => {
  const holders = new Map<string, string>()
  return [...drafts].map(([name, draft]): Findings => {
    if (draft.kind !== 'validator') return []
    const path = ['components', name]
    if (Object.values(elsewhere).flat().length > 0) {
      const message = 'could sign in each cluster of this environment: a key that signs in two places is punished'
      return { path, at: 'key', message, hint: 'Run it in an environment with one cluster.' }
    }
    const node = draft.node === undefined ? undefined : drafts.get(draft.node)
    const isAsked = draft.node === undefined || (node?.kind === 'chain' && node.beacon !== undefined)
    const twice = (draft.publicKeys ?? []).map((key, index): Findings => {
      const holder = holders.get(key)
      holders.set(key, name)
      if (holder === undefined) return []
      const message = `is also a key of \`${holder}\`: a key that signs in two places is punished`
      return { path: [...path, 'publicKeys', index], message, hint: 'Leave it with one of them.' }
    })
    if (isAsked) return twice
    const message = `\`${draft.node}\` is not a chain with a consensus client`
    return [
      twice,
      {
        path: [...path, 'node'],
        message,
        hint: 'Name a chain that has `beacon`, or list external ones under `beaconNodes`.',
      },
    ]
  })
}

/** Reports traffic generators with invalid settings, without a chain, or with accounts that have no funds. */
export const checkTraffic = eachComponent(({ draft, system }) => {
  if (draft.kind !== 'service' || draft.image !== 'builtin:traffic') return []
  const { config = {}, needs = [] } = draft
  const settings = schemaFindings(trafficSettingsSchema, config, ['config'])
  const chains = needs.flatMap((need) => {
    const needed = system.drafts.get(need)
    return needed?.kind === 'chain' ? [{ name: need, accounts: needed.consensus?.developmentAccounts ?? 0 }] : []
  })
  if (chains.length === 0 && needs.every((need) => system.names.has(need))) {
    const message = 'has no chain to send transactions to'
    return [settings, { path: ['needs'], at: 'key', message, hint: 'List the chain under `needs`.' }]
  }
  const senders = trafficSettingsSchema.shape.accounts.safeParse(config['accounts']).data ?? 0
  const unfunded = chains
    .filter(({ accounts }) => accounts < senders)
    .map(({ name, accounts }) => ({
      path: ['config', 'accounts'],
      message: `uses ${senders} development accounts, but \`${name}\` funds only ${accounts}`,
      hint: `Raise consensus.developmentAccounts of \`${name}\` to ${senders}, or lower the number of accounts here.`,
    }))
  return [settings, unfunded]
})
