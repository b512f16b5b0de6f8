import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import type { ObservedChain } from '@windlass/facts/ask-chains'
import { majorityOf, signerName, signersOf } from '@windlass/facts/clique-signers'
import { configFileVariable, variableOfKey } from '@windlass/interfaces/process-environment'
import type { ComponentOf } from '@windlass/stack/component'
import { cliqueForkGapOf } from '@windlass/stack/fork-gap'
import { valueAt } from '@windlass/stack/path'
import { outsidePeersOf, peersOfVariable, peersVariable } from '@windlass/stack/peers'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { isWithoutData } from '../read-situation.ts'
import type { StackRule } from './release-facts.ts'

/** Lists the chains of a stack that run Windlass's own node. */
export function ownChainsOf({ components }: Stack): readonly (readonly [string, ComponentOf<'chain'>])[] {
  return Object.entries(components).flatMap(([name, component]) =>
    component.kind === 'chain' && component.client === 'windlass' ? [[name, component] as const] : [],
  )
}

/** Warns of variables under the `env` of a chain that Windlass overwrites. In a cluster, those of the user take precedence. */
export const overwrittenVariables: StackRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ stack, rendered }) {
    if (stack.target !== 'local') return undefined
    const warnings = ownChainsOf(stack).flatMap(([name, chain]) => {
      const body = rendered.resources.find(({ component }) => component === name)?.body
      const isOverwritten = (variable: string) =>
        [configFileVariable, variableOfKey('dataDir')].includes(variable) ||
        valueAt(body, ['replicas', 0, 'environment', variable]) !== undefined
      return Object.keys(chain.env)
        .filter(isOverwritten)
        .flatMap((variable) => {
          const subject = `${name}.env.${variable} has no effect, because`
          if (variable !== peersVariable) return `${subject} Windlass sets it for each node. Remove it.`
          return peersOfVariable(chain) ? [] : `${subject} it is not a JSON list of multiaddresses. Use \`peers\`.`
        })
    })
    return { unverified: [], warnings }
  },
}

/**
 * Refuses to begin a Clique chain with a gap in its forks. A single node does so itself, but several cannot tell their
 * siblings from the peers of an existing chain.
 */
export const newChainHasAllForks: StackRule = {
  consent: 'consensus-risk',
  exempts: ['rollback', 'halt'],
  async riskOf({ stack, rendered, description, changeContext, observation }) {
    for (const [name, chain] of ownChainsOf(stack)) {
      const gap = chain.signers && cliqueForkGapOf(chain)
      const mayJoin = outsidePeersOf(chain).length > 0 || stack.elsewhere?.[name]?.length
      const exists = observation.resources.some(({ component }) => component === name)
      if (gap === undefined || mayJoin || exists || chain.formerName !== undefined) continue
      if (!(await isWithoutData(changeContext, { rendered, description }, name))) continue
      return new CodedError('CHAIN_FORKS_MISSING', `The genesis of ${name} ${gap.what}.`, {
        hint: `Nothing was changed. Add to ${name}.genesis.config: ${gap.lines.join(', ')}. To continue an existing chain, list its \`peers\`, or restore it first.`,
        details: { component: name, lines: gap.lines },
      })
    }
    return undefined
  },
}

/** Warns of a change of `consensus` beside `genesis`, also if `set` makes it and no file is checked. */
export const unusedConsensus: StackRule = {
  exempts: ['rollback', 'halt'],
  riskOf({ stack, current }) {
    const warnings = ownChainsOf(stack).flatMap(([name, { genesis, consensus }]) => {
      const before = componentsIn(current?.description)[name]?.consensus ?? consensus
      if (genesis === undefined || isDeepStrictEqual(before, consensus)) return []
      return `The change of ${name}.consensus has no effect, because the chain follows its \`genesis\`. For its gas limit, set \`targetGasLimit\`.`
    })
    return { unverified: [], warnings }
  },
}

/** Says which votes a Clique chain needs when its number of nodes changes. */
export const signerVotesNeeded: StackRule = {
  async riskOf({ stack, current, chains }) {
    const warnings: string[] = []
    for (const [name, { replicas, signers }] of ownChainsOf(stack)) {
      const before = current?.rendered.workloads.find(({ component }) => component === name)?.replicas ?? replicas
      if (signers === undefined || before === replicas) continue
      const chain = (await chains()).find(({ component }) => component === name)
      if (chain) warnings.push(...voteWarnings(chain, before, replicas))
    }
    return { unverified: [], warnings }
  },
}

function voteWarnings(chain: ObservedChain, before: number, after: number): readonly string[] {
  const { component, facts } = chain
  const signers = signersOf(chain)
  if (signers === undefined) return []
  const voters = `${majorityOf(signers)} of the ${signers.length} signers`
  const vote = (address: string, isFor: boolean) =>
    `\`windlass set config ${component} signerVotes.${address}=${isFor}\``
  if (after > before)
    return [
      `A new key of ${component} signs nothing until ${voters} vote for it: ${vote('ADDRESS', true)}. \`windlass status\` shows its address.`,
    ]
  const removed = facts.nodes.filter(({ ordinal }) => ordinal >= after).map(({ name }) => name)
  return signers
    .filter(({ replicas }) => replicas.length > 0 && replicas.every((name) => removed.includes(name)))
    .map(
      (signer) =>
        `${signerName(signer)} loses its node, and counts as an absent signer until ${voters} vote it out: ${vote(signer.address, false)}.`,
    )
}
