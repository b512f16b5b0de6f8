import { mayFail } from '@windlass/errors/may-fail'
import type { NamedChain } from '@windlass/facts/ask-chains'
import type { Unverified } from '@windlass/facts/gate-state'
import { callRpc } from '@windlass/facts/replica-call'
import { speaksEthereum } from '@windlass/stack/custom-chain'
import { usedOutputs } from '@windlass/stack/job-outputs'
import { chainsOf } from '../../findings/observe-chains.ts'
import { type KnownContract, readKnownContracts, writeKnownContracts } from '../../records/known-contracts.ts'
import { readPublicOutputs } from '../../records/public-outputs.ts'
import type { Release } from '../../records/release.ts'
import type { TargetContext } from '../../store/target-context.ts'
import type { CheckContext } from './check-row.ts'

/** An address among the outputs of a job, paired with one chain that the job needs. */
interface AddressOutput extends KnownContract {
  readonly name: string
  readonly shared: readonly string[]
  /** Whether the release still uses this value although the job has written another since. */
  readonly isOutdated: boolean
}

type CodeState = 'present' | 'absent' | 'unknown'

/**
 * Lists the outputs that had code on a chain and have none now. After a run, it also records those that have code. While a chain
 * gives no conclusive response, the `stored` checks of its jobs stay open.
 */
export async function lostContracts(now: CheckContext, stored: readonly Unverified[]): Promise<readonly Unverified[]> {
  const outputs = await queryOutputs(now)
  if (outputs.length === 0) return []
  const store = { records: now.target.records, signal: now.signal }
  const known = await readKnownContracts(store)
  const added = outputs
    .filter(
      (output) =>
        output.code === 'present' &&
        !isAmong(
          output,
          known.filter((one) => one.mayHaveJournal || !output.mayHaveJournal),
        ),
    )
    .map(({ chain, job, address, mayHaveJournal }) => ({ chain, job, address, mayHaveJournal }))
  // A user who may only read can still verify.
  if (now.run && added.length > 0) await writeKnownContracts(store, [...known, ...added]).catch(mayFail())
  return outputs
    .filter((output) => output.code !== 'present' && isAmong(output, known))
    .flatMap((output) =>
      output.code === 'absent' ? checkOf(output) : stored.filter(({ subject }) => subject === output.job),
    )
}

/** Names the jobs whose addresses had code, and of which none has any now. Nothing is lost if their outputs are replaced. */
export async function jobsWithoutContracts(context: TargetContext, release: Release): Promise<readonly string[]> {
  const { target, signal } = context
  const outputs = await queryOutputs({
    ...context,
    release,
    observation: await target.observe({ isQuick: true, signal }),
  })
  const known = await readKnownContracts({ records: target.records, signal })
  return [...Map.groupBy(outputs, ({ job }) => job)]
    .filter(([, own]) => own.every(({ code }) => code === 'absent') && own.some((one) => isAmong(one, known)))
    .map(([job]) => job)
}

/** Forgets the contracts of these jobs that have no code now, because the user expects that. */
export async function forgetLostContracts(now: CheckContext, checks: readonly Unverified[]): Promise<void> {
  const lost = (await queryOutputs(now)).filter(
    ({ job, code }) => code !== 'present' && checks.some(({ subject }) => subject === job),
  )
  const store = { records: now.target.records, signal: now.signal }
  await writeKnownContracts(
    store,
    (await readKnownContracts(store)).filter((contract) => !isAmong(contract, lost)),
  )
}

function isAmong({ chain, address }: KnownContract, others: readonly KnownContract[]): boolean {
  return others.some((other) => other.chain === chain && other.address === address)
}

function checkOf(output: AddressOutput): Unverified {
  const { job, name, address, chain, isOutdated } = output
  const loss = `the output ${name} of ${job}, ${address}, had code on ${chain} and has none now`
  return {
    what: [loss, ...likelyCause(output)].join('. '),
    command: isOutdated ? 'windlass deploy' : `windlass restart ${job}`,
    kind: 'lost-contract',
    subject: job,
  }
}

function likelyCause({ job, shared, isOutdated, mayHaveJournal }: AddressOutput): readonly string[] {
  if (isOutdated) return [`${job} has written a new address, which this release does not use yet`]
  if (shared.length === 0)
    return mayHaveJournal ? [`If ${job} keeps a journal of its deployments, remove this chain's entries first`] : []
  const paths = shared.length === 1 ? `path ${shared[0]} has` : `paths ${shared.join(', ')} have`
  return [`The shared ${paths} outlived the chain, so remove this chain's deployments from there first`]
}

async function queryOutputs(now: CheckContext): Promise<readonly (AddressOutput & { readonly code: CodeState })[]> {
  const chains = chainsOf({ rendered: now.release.rendered, observation: now.observation })
  const queries = (await addressOutputs(now)).map(async (output) => {
    const chain = chains.find(({ component }) => component === output.chain)
    return { ...output, code: chain ? await queryCode(now, chain, output.address) : ('unknown' as const) }
  })
  return Promise.all(queries)
}

/** Lists the addresses that jobs have written last, and those that the release passes to other components. */
async function addressOutputs({ target, release, signal }: CheckContext): Promise<readonly AddressOutput[]> {
  const latest = await readPublicOutputs(target, release, signal)
  const stack = latest && release.description
  if (latest === undefined || stack === undefined) return []
  const used = Object.values(stack.components).flatMap(usedOutputs)
  return Object.entries(latest).flatMap(([job, values]) => {
    const settings = stack.components[job]
    if (settings?.kind !== 'job') return []
    const { shared = [], needs, run, prepare } = settings
    const mayHaveJournal =
      stack.target === 'local' && (shared.length > 0 || (run !== undefined && prepare === undefined))
    const chains = needs.filter((need) => {
      const chain = stack.components[need]
      return chain?.kind === 'chain' && speaksEthereum(chain.facts)
    })
    return Object.entries(values).flatMap(([name, written]) => {
      const passed = used.some((one) => one.job === job && one.name === name) ? stack.outputs?.[job]?.[name] : undefined
      return [...new Set([written, passed ?? written])]
        .filter((value) => /^0x[0-9a-f]{40}$/i.test(value))
        .flatMap((value) =>
          chains.map((chain) => ({
            chain,
            job,
            name,
            address: value.toLowerCase(),
            shared,
            mayHaveJournal,
            isOutdated: value !== written,
          })),
        )
    })
  })
}

/** An account that delegates to a contract has this prefix as its code, and may drop it at any time (EIP-7702). */
const delegationPrefix = '0xef0100'

/** Queries all nodes of a chain. One node with the code proves it, and a node that still syncs cannot disprove it. */
async function queryCode(
  { target, clock, signal }: CheckContext,
  { component, spec, nodes }: NamedChain,
  address: string,
): Promise<CodeState> {
  const calls = [
    { method: 'eth_getCode', params: [address, 'latest'] },
    { method: 'eth_syncing', params: [] },
  ]
  const queries = nodes.map(async ({ ordinal }): Promise<CodeState> => {
    const response = await callRpc({ target, clock, signal, component, spec, ordinal, port: spec.rpcPort, calls })
    const [code, syncing] = response.state === 'answered' ? response.results : []
    if (typeof code !== 'string' || !code.startsWith('0x') || code.startsWith(delegationPrefix)) return 'unknown'
    if (code !== '0x') return 'present'
    return syncing ? 'unknown' : 'absent'
  })
  const states = await Promise.all(queries)
  if (states.includes('present')) return 'present'
  return states.includes('absent') ? 'absent' : 'unknown'
}
