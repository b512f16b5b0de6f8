import type { ObservedChain } from '@windlass/facts/ask-chains'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { askBlockSeconds, askUpgradePlan, type UpgradePlan } from '@windlass/facts/cosmos-upgrade'
import { askNextFork } from '@windlass/facts/next-fork'
import type { AskedNode } from '@windlass/facts/node-report'
import { listed } from '@windlass/interfaces/wording'
import type { Observation } from '@windlass/target/observation'
import { haltHeightIn } from '../../plan/chain-gate.ts'
import {
  baseRelease,
  fitsRelease,
  hasBegun,
  type PreparedUpgrade,
  readPreparedUpgrade,
} from '../../records/prepared-upgrade.ts'
import type { Release } from '../../records/release.ts'
import { watcherIn } from '../../records/release.ts'
import type { NodeVersions } from '../../records/verdict-schema.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { outdatedClients } from '../client-versions.ts'

/** An upgrade or a fork that lies ahead. It does not affect the health of a release yet. */
export interface UpgradeNotice {
  /** A sentence without its full stop, which stays the same while the upgrade comes closer. */
  readonly facts: string
  /** The estimated time; undefined if no node answers. */
  readonly dueAtMs: number | undefined
  /** Says what a person has to do before then. It is undefined if everything is prepared. */
  readonly remedy?: string | undefined
}

export interface UpgradesSeen {
  readonly prepared: PreparedUpgrade | undefined
  readonly notices: readonly UpgradeNotice[]
  /** Other tools are to perform these upgrades. */
  readonly foreign?: readonly { readonly component: string; readonly height: number; readonly dueAtMs: number }[]
}

interface Asked extends TargetContext {
  readonly releases: readonly Release[]
  readonly chains: readonly ObservedChain[]
  readonly callMs: number
  readonly versions?: readonly NodeVersions[] | undefined
  readonly observation?: Observation
}

/** Asks the chains which upgrades lie ahead, and compares them with what is prepared. */
export async function askUpgrades(asked: Asked): Promise<UpgradesSeen> {
  const { target, signal, chains, releases } = asked
  const custom = chains.filter(({ spec }) => spec.custom !== undefined)
  const prepared = custom.length > 0 ? await readPreparedUpgrade({ records: target.records, signal }) : undefined
  const waiting = prepared && !hasBegun(prepared, releases) ? prepared : undefined
  const [halts, forks] = await Promise.all([
    Promise.all(custom.map((chain) => haltNotices(asked, chain, waiting))),
    forkNotices(asked),
  ])
  // A validator and its sentries share one notice.
  const merged = [...Map.groupBy(halts.flat(), ({ facts }) => facts)].map(([facts, same]) => ({
    facts: `${listed(same.map(({ component }) => component))}: ${facts}`,
    dueAtMs: same[0]?.dueAtMs,
    remedy: same[0]?.remedy,
  }))
  const foreign = halts
    .flat()
    .flatMap(({ isForeign, component, height, dueAtMs }) =>
      isForeign && dueAtMs !== undefined ? { component, height, dueAtMs } : [],
    )
  const remedy = 'Install a newer client, and deploy.'
  const outdated = outdatedClients(asked.versions ?? [], chains).map((facts) => ({ facts, dueAtMs: undefined, remedy }))
  return { prepared, notices: [...merged, ...forks, ...outdated], foreign }
}

/** Returns the time and the remedy of a notice, as sentences that follow its facts. */
export function outlookOf({ dueAtMs, remedy }: UpgradeNotice): readonly string[] {
  const time = new Date(dueAtMs ?? Number.NaN).toJSON()?.slice(0, 16).replace('T', ' ')
  return [...(time ? [`It is due at about ${time} UTC.`] : []), ...(remedy ? [remedy] : [])]
}

async function haltNotices(asked: Asked, chain: ObservedChain, waiting: PreparedUpgrade | undefined) {
  const { component, spec, facts } = chain
  const [best] = answeringNodes(facts).toSorted((one, other) => other.status.height - one.status.height)
  const node: AskedNode = { ...asked, component, spec, ordinal: best?.ordinal ?? 0 }
  const plan = best && (await askUpgradePlan(node))
  const prepared = waiting && Object.hasOwn(waiting.settings, component) ? waiting : undefined
  const height = plan?.height ?? prepared?.height
  if (height === undefined || asked.releases.some(({ rendered }) => haltHeightIn(rendered, component) === height))
    return []
  const head = best && { height: best.status.height, timeSeconds: best.status.headTimestampSeconds }
  const dueAtMs = head && facts.atMs + (height - head.height) * (await askBlockSeconds(node, head)) * 1_000
  const tool = spec.custom?.upgradedBy ?? (spec.external && 'its operator')
  const ahead = { component, height, dueAtMs, isForeign: tool !== undefined && !prepared }
  if (tool && plan && !prepared) return [{ ...ahead, ...judgeForeign(asked, chain, { tool, plan }) }]
  const judged = prepared
    ? judgePrepared(prepared, {
        plan,
        headHeight: head?.height ?? 0,
        base: baseRelease(asked.releases),
        observation: asked.observation,
      })
    : {
        facts: `no release is prepared for the upgrade "${plan?.name}" at height ${height}`,
        remedy:
          'Add `upgrade` to the stack file, and deploy with --at-halt. If another tool performs it, set `upgradedBy`.',
      }
  return [{ ...judged, ...ahead }]
}

/** Checks that Cosmovisor has the program for a plan. What any other tool will do cannot be seen. */
function judgeForeign(
  { target }: Asked,
  { spec, facts: { nodes } }: ObservedChain,
  { tool, plan }: { readonly tool: string; readonly plan: UpgradePlan },
): Omit<UpgradeNotice, 'dueAtMs'> {
  const facts = `${tool} is to perform the upgrade "${plan.name}" at height ${plan.height}`
  if (spec.external || !/cosmovisor/i.test(tool)) return { facts }
  const names = Map.groupBy(
    nodes.map(({ name }) => name),
    (name) => target.machine?.stagedProgram(name, plan.rawName) ?? 'unknown',
  )
  const lacking = names.get('missing')
  if (lacking === undefined) return { facts: names.has('unknown') ? `${facts}; its program was not checked` : facts }
  return {
    facts: `${facts}, but has no program for it in the home of ${listed(lacking)}`,
    remedy: `Put the executable into cosmovisor/upgrades/${target.machine?.upgradeFolder(lacking[0] ?? '', plan.rawName) ?? 'NAME'}/bin.`,
  }
}

function judgePrepared(
  prepared: PreparedUpgrade,
  seen: {
    readonly plan: UpgradePlan | null | undefined
    readonly headHeight: number
    readonly base: Release | undefined
    readonly observation: Observation | undefined
  },
): Omit<UpgradeNotice, 'dueAtMs'> {
  const { plan, headHeight, base } = seen
  const facts = `an upgrade is prepared for height ${prepared.height}`
  const cancel = 'Remove `upgrade` from the stack file, and deploy with --cancel-upgrade.'
  if (plan && plan.height !== prepared.height)
    return {
      facts: `${facts}, but the chain plans "${plan.name}" for height ${plan.height}`,
      remedy: 'Correct `upgrade.height`, and deploy with --at-halt.',
    }
  if (headHeight > prepared.height) return { facts: `${facts}, but the chain did not halt there`, remedy: cancel }
  if (plan === null && prepared.wasPlanned) return { facts: `${facts}, but the chain has cancelled it`, remedy: cancel }
  if (base && !fitsRelease(prepared, base.rendered))
    return {
      facts: `${facts}, but the watcher will not perform it, because it would revert release ${base.number}`,
      remedy: 'Deploy with --at-halt again.',
    }
  const watcher = watcherIn(base?.description)
  if (seen.observation?.resources.some(({ component, stopped }) => component === watcher && stopped?.length))
    return { facts: `${facts}, but nobody will perform it while ${watcher} is stopped`, remedy: `Start ${watcher}.` }
  const upgraded = seen.observation?.resources.filter(({ component }) => Object.hasOwn(prepared.settings, component))
  const stopped = upgraded?.flatMap((resource) => resource.stopped ?? []).map(({ name }) => name) ?? []
  if (stopped.length > 0)
    return {
      facts: `${facts}, but ${listed(stopped)} will miss it while stopped`,
      remedy: 'Run `windlass start` before then. Afterwards, such a node needs `windlass resync`.',
    }
  return { facts }
}

/** Names the nodes of Ethereum that lack the next fork which another node of their chain, or its reference, knows. */
async function forkNotices(asked: Asked): Promise<readonly UpgradeNotice[]> {
  const nodes = asked.chains
    .filter(({ spec }) => spec.source === 'ethereum' || spec.custom?.requests.head.rpc === 'eth_getBlockByNumber')
    .flatMap(({ component, spec, facts }) => {
      const own = answeringNodes(facts).map(({ name, ordinal, status }) => ({
        name,
        network: Number(status.chainId ?? status.network),
        node: { ...asked, component, spec, ordinal } as AskedNode,
      }))
      const [first] = own
      if (first === undefined || spec.reference === undefined || facts.uncompared !== undefined) return own
      // A reference that did not count may follow another chain.
      const references = facts.referenceNotes ? [] : [spec.reference].flat()
      return own.concat(
        references.map((reference) => ({ ...first, name: 'the reference node', node: { ...first.node, reference } })),
      )
    })
  if (nodes.length < 2) return []
  const answers = await Promise.all(nodes.map(async (one) => ({ ...one, forkAtMs: await askNextFork(one.node) })))
  return [...Map.groupBy(answers, ({ network }) => network).values()].flatMap((peers) => {
    // For a node that still syncs, the next fork lies in the past.
    const current = peers.filter(({ forkAtMs = 0 }) => forkAtMs > asked.clock.nowMs())
    const [first] = current.toSorted((one, other) => Number(one.forkAtMs) - Number(other.forkAtMs))
    const lacking = current.filter(({ forkAtMs, node }) => forkAtMs !== first?.forkAtMs && !node.reference)
    if (first === undefined || lacking.length === 0) return []
    return {
      facts: `${first.name} knows a fork that is unknown to ${listed(lacking.map(({ name }) => name))}`,
      dueAtMs: first.forkAtMs,
      remedy: 'Deploy newer clients before then, or these nodes leave the chain.',
    }
  })
}
