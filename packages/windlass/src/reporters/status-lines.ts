import { majorityOf, type SignerState } from '@windlass/facts/clique-signers'
import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import { roughDurationText } from '@windlass/interfaces/duration-text'
import { limitsText } from '@windlass/interfaces/limit-text'
import { firstListed } from '@windlass/interfaces/wording'
import { adviceOn, type CommandWords, isUncheckedRollback, nextSteps } from '@windlass/rollout/advice'
import type { Overview } from '@windlass/rollout/overview'
import { partsOfFinding } from '@windlass/rollout/paragraph'
import { checksBesideProblems } from '@windlass/rollout/shown-checks'
import { idleStateOf, type ReleaseStatusReport, type ReplicaStatus, stateOf } from '@windlass/rollout/status'
import { isRemark } from '@windlass/rollout/stored-checks'
import { withCommandWords } from '@windlass/rollout/unverified'
import { verdictLines, verified, versionLines } from '@windlass/rollout/verdict-schema'
import type { Condition } from '@windlass/target/condition'
import { buildLines } from './build-lines.ts'
import { keyLines } from './key-lines.ts'
import { monitorLines } from './monitor-lines.ts'
import { startLine } from './outcome-lines.ts'
import { healthLines } from './status-details.ts'
import { tableLines } from './text-layout.ts'

const header = ['NAME', 'STATE', 'FOR', 'RESTARTS', 'ADDRESS']
const shownFiles = 5

/** Shows the state and the release, one row for each replica, and each problem with its next step. */
export function statusLines(overview: Overview, words: CommandWords): readonly string[] {
  const { health, release, replicas, workloads = [], monitors = [], limits = [], rolledBack, deploy } = overview
  const name = release && `${release.description?.name ?? 'The stack'} (${release.environment})`
  if (release && overview.isStopped && !deploy) {
    const start = startLine(words.windlass, words.kubectl !== undefined)
    return [`${name} is stopped: release ${release.number} ran last`, start]
  }
  const rows = [
    ...replicas.map((replica) => replicaCells(replica, replicas)),
    ...workloads
      .filter(({ kind, pods, isStopped }) => kind === 'CronJob' || (pods.length === 0 && !isStopped))
      .map((workload) => [workload.name, idleStateOf(workload)]),
  ]
  const state = health.isStopped ? 'stopped' : health.state === 'unknown' ? 'in an unknown state' : health.state
  const unverified = checksBesideProblems(health)
  return [
    name ? `${name} is ${state}: ${releaseText(overview)}` : `${health.state}: ${releaseText(overview)}`,
    ...overview.halts.map(haltLine),
    ...(rows.length > 0 ? tableLines([header, ...rows]) : []),
    ...versionLines(health.versions),
    ...networkLines(overview),
    ...keyLines(health.keys),
    ...monitorLines(monitors),
    ...limitLines(limits),
    ...(overview.topics ?? []),
    ...(overview.alarms ?? []).map((title) => `alarm: ${title}`),
    ...health.notes.map((note) => `note: ${withCommandWords(note, words.windlass)}`),
    ...verdictLines({ ...verified, unverified }, words.windlass),
    ...(rolledBack
      ? [`Release ${rolledBack} failed and was rolled back: ${words.windlass(`history ${rolledBack}`)}`]
      : []),
    ...buildLines(deploy?.build),
    // Before its first release, a running deploy would be advised to start.
    ...(deploy?.isRunning && health.release === undefined ? [] : allProblemLines(overview, words)),
  ]
}

export interface UndeployedEdits {
  readonly files: readonly string[]
  /** Whether the last change was a rollback, so that the files may hold the version which it has undone. */
  readonly followRollback: boolean
}

/** Names the edited files that do not run, if there are any. */
export function undeployedLines({ files, followRollback }: UndeployedEdits, { windlass }: CommandWords): string[] {
  if (files.length === 0) return []
  const next = followRollback
    ? `A deploy may bring back what was rolled back. To see what it would change: ${windlass('plan')}`
    : `To apply your edits: ${windlass('deploy')}`
  return [`Not deployed: ${firstListed(files, shownFiles)}. ${next}`]
}

function haltLine({ component, height, forMs, isCertain }: Overview['halts'][number]): string {
  const age = forMs === undefined ? '' : `, whose block is ${roughDurationText(forMs)} old`
  return `The chain of ${component} ${isCertain ? 'has' : 'may have'} halted at height ${height}${age}.`
}

function releaseText({ deploy, health, release, verdict }: Overview): string {
  if (health.release === 'unseen') return 'cannot read the releases'
  if (deploy && release?.status !== 'running') return deploy.summary
  if (health.release === undefined || release === undefined) return 'no release'
  const { number, status, finishedAtMs } = release
  if (finishedAtMs === undefined) return `release ${number}, not finished`
  // The stored verdict may be older than the open checks. Only its remarks still count.
  const isVerified = status === 'deployed' && health.unverified === undefined && !verdict?.unverified.some(isRemark)
  const end = status === 'deployed' && verdict?.outcome === 'failed' ? 'failed' : isVerified ? 'verified' : status
  return `release ${number}, ${end} ${roughDurationText(health.atMs - finishedAtMs)} ago`
}

function replicaCells(replica: ReplicaStatus, all: readonly ReplicaStatus[]): readonly string[] {
  const { component, readiness, restarts, ageMs, height, lagBlocks, peers } = replica
  const isOnly = all.filter((other) => other.component === component).length === 1
  const name = isOnly && replica.replica === `${component}-0` ? component : replica.replica
  if (replica.replacement?.isRunning) return [name, 'run by compose', roughDurationText(ageMs)]
  const shown = stateOf(replica)
  const state = wordsByCondition[readiness.condition.kind] ?? wordsByState[shown] ?? shown
  if (state === 'done' || state === 'stopped') return [name, state, roughDurationText(ageMs)]
  const facts = [
    addressOf(replica),
    height !== undefined && `height ${height}`,
    lagBlocks !== undefined && `lag ${lagBlocks}`,
    peers !== undefined && `peers ${peers}`,
  ]
  const ofProcess = readiness.condition.kind === 'external' ? ['-', '-'] : [roughDurationText(ageMs), String(restarts)]
  return [name, state, ...ofProcess, facts.filter(Boolean).join(', ')]
}

const wordsByState: Readonly<Record<string, string>> = { ready: 'running', progressing: 'starting' }

/** These conditions say more than the state of a replica. */
const wordsByCondition: Partial<Record<Condition['kind'], string>> = {
  down: 'stopped',
  'job-running': 'running',
  draining: 'stopping',
  exited: 'stopping',
  terminating: 'stopping',
  crashed: 'failed',
  'probe-fails': 'not ready',
}

/** Returns the address that clients most likely use. Only the name of a port tells its protocol. */
function addressOf({ addresses, urls }: ReplicaStatus): string | undefined {
  if (urls?.length) return urls.join(', ')
  const scheme = ['https', 'http'].find((port) => port in addresses)
  return scheme
    ? `${scheme}://${addresses[scheme]}`
    : (addresses['rpc'] ?? addresses['api'] ?? Object.values(addresses)[0])
}

function allProblemLines({ health, problems, release, verdict }: Overview, words: CommandWords): readonly string[] {
  if (problems.length === 0) return healthLines(health).slice(1)
  const lines = problems.flatMap((problem) => {
    const [told = '', ...advice] = problemLines(problem, words)
    if (problem.cause !== 'release-failed' || !verdict?.next.length) return [told, ...advice]
    // A release that has broken off knows its next steps, and its cause may still be among the other problems.
    const { cause, left } = verdict
    const isRepeated =
      left !== 'migrating' && problems.some((one) => one.cause === cause?.kind && one.component === cause.component)
    return [...(isRepeated ? [] : [told]), ...verdictLines({ ...verdict, unverified: [] }, words.windlass)]
  })
  // A release that has failed and stays is no problem of its own.
  const next = release?.status === 'deployed' && verdict?.outcome === 'failed' ? verdict.next : []
  return [...lines, ...verdictLines({ ...verified, next }, words.windlass)]
}

function problemLines(problem: Overview['problems'][number], words: CommandWords): readonly string[] {
  const { what } = partsOfFinding({ finding: problem.facts })
  const { component } = problem
  // Only `diagnose` finds out whether a rollback is possible.
  const helpful = nextSteps(problem).filter((one) => !isUncheckedRollback(one) && one.command?.name !== 'status')
  const [step] = adviceOn(problem, words, helpful).steps
  const next = step?.command ? `${step.what.replace(/\.$/, '')}: ${step.command}` : step?.what
  return [
    `problem: ${component === undefined || what.includes(component) ? '' : `${component}: `}${what}`,
    `  → ${next ?? words.windlass('diagnose')}`,
  ]
}

const maxLines = 20

/** Says what each own address may pay in a day. Replicas that agree are shown once, and sources only if there are several. */
function limitLines(all: readonly AddressLimits[]): readonly string[] {
  const hasOneSource = all.every(({ source }) => source === all[0]?.source)
  const lines = [
    ...new Set(
      all.map((one) => `daily limit of ${one.name}${hasOneSource ? '' : ` on ${one.source}`}: ${limitsText(one)}`),
    ),
  ]
  const more = lines.length - maxLines
  return more > 0 ? [...lines.slice(0, maxLines), `${more} more daily limits; --json lists all`] : lines
}

type Network = NonNullable<ReleaseStatusReport['networks']>[number]

/** Shows what a partner needs to join each chain, the peers of its nodes, and who signs its blocks. */
function networkLines({ networks = [] }: ReleaseStatusReport): readonly string[] {
  return networks.flatMap((network) => [joinLines, peerLines, signerLines, gasLines].flatMap((lines) => lines(network)))
}

function joinLines({ component, chainId, genesisHash, addresses, limit }: Network): readonly string[] {
  return [
    `To join ${component}: chain ID ${chainId}, genesis ${genesisHash}`,
    `  peers: [${addresses.join(', ')}]${limit ? `  # ${limit}` : ''}`,
  ]
}

function peerLines({ component, peers }: Network): readonly string[] {
  if (peers.length === 0) return []
  const rows = peers.map(({ replica, address, height, isRefused }) => [
    replica,
    address,
    `at height ${height}${isRefused ? ', under other rules' : ''}`,
  ])
  return [`Peers of ${component}:`, ...tableLines(rows).map((line) => `  ${line}`)]
}

function gasLines({ component, gasLimit, targetGasLimit }: Network): readonly string[] {
  if (gasLimit === undefined) return []
  const target = targetGasLimit === undefined ? '' : `, with a target of ${targetGasLimit}`
  return [`Gas limit of ${component}: ${gasLimit}${target}`]
}

function signerLines({ component, signers, candidates, votes = [] }: Network): readonly string[] {
  if (signers === undefined) return []
  const needed = majorityOf(signers)
  const countFor = (address: string) => votes.filter(({ candidate }) => candidate === address).length
  const tally = (address: string) => `${countFor(address)} of ${needed} votes`
  const proposed = votes.filter(({ authorize }) => authorize).map(({ candidate }) => candidate)
  const rows = [
    ...signers.map((signer) => [
      signer.address,
      signer.replicas.join(', ') || '-',
      `${activityText(signer)}${countFor(signer.address) > 0 ? `; ${tally(signer.address)} to remove it` : ''}`,
    ]),
    ...[...new Set([...candidates.map(({ address }) => address), ...proposed])].map((address) => [
      address,
      candidates.find((candidate) => candidate.address === address)?.replica ?? '-',
      `not a signer; ${tally(address)} to add it`,
    ]),
  ]
  const signing = signers.filter(({ state }) => state === 'signing').length
  return [
    `Signers of ${component}: ${signing} of ${signers.length} sign, and the chain needs ${needed}`,
    ...tableLines(rows).map((line) => `  ${line}`),
  ]
}

function activityText({ state, lastHeight }: SignerState): string {
  const last = lastHeight === undefined ? 'signed no recent block' : `signed block ${lastHeight}`
  if (state === 'absent') return `absent, ${last}`
  return state === 'unproven' && lastHeight !== undefined ? `missed its turn, ${last}` : last
}
