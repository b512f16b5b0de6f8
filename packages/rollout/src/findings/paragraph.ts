import type { ObservedChain } from '@windlass/facts/ask-chains'
import { headAgeMs } from '@windlass/facts/chain-problems'
import type { Unverified } from '@windlass/facts/gate-state'
import { lackOfPower } from '@windlass/facts/voting-power'
import { decisiveLine, firstLine } from '@windlass/interfaces/log-text'
import { listed } from '@windlass/interfaces/wording'
import { haltHeightIn } from '../plan/chain-gate.ts'
import type { Operation } from '../plan/plan.ts'
import { serves } from '../plan/replica-state.ts'
import { type KeptChain, keptReason } from '../records/release.ts'
import type { Diagnosis, DiagnosisInput } from './diagnose-failure.ts'
import { sentence } from './finding.ts'

/** Says how a failure was handled. */
export type Aftermath =
  | { readonly kind: 'left' }
  /** The failed release was left in place, because these replicas may be migrating their data. */
  | { readonly kind: 'migrating'; readonly replicas: readonly string[]; readonly lastLine: string }
  | { readonly kind: 'nothing-changed' }
  /** The release only started a stopped one again. */
  | { readonly kind: 'continued' }
  /**
   * `kept` are chains that could not be rolled back with the rest. `givenBack` are objects that existed before the
   * release and were restored to their former state: `Service api`.
   */
  | {
      readonly kind: 'rolled-back'
      readonly to: number | undefined
      /** The number under which the history has the result, if that is a release of its own. */
      readonly recordedAs?: number | undefined
      readonly kept: readonly KeptChain[]
      readonly givenBack: readonly string[]
      /** Lists what the gates of the rollback have not covered. */
      readonly unverified?: readonly Unverified[]
      /** Whether data stays as the failed release has left it. */
      readonly keepsData?: boolean
    }
  /** `component` is set if its old version has failed a gate. */
  | {
      readonly kind: 'rollback-failed'
      readonly to: number | undefined
      readonly why: string
      readonly component?: string | undefined
      /** Objects that others have changed, and that the rollback has left as they are: `NetworkPolicy api`. */
      readonly leftChanged?: readonly string[]
    }
  | { readonly kind: 'rollback-interrupted'; readonly to: number | undefined }

/**
 * Explains a failure in one paragraph: the finding, where the rollout stopped, which replicas still serve, how the
 * failure was handled (once that is known), and the advice of the target. Log lines that explain the failure follow on
 * lines of their own.
 */
export function failureParagraph(options: {
  readonly release: number
  /** Names what has stopped, if that is not the release itself. */
  readonly subject?: string | undefined
  /** The steps of the release. */
  readonly operations: readonly Pick<Operation, 'id' | 'reason'>[]
  readonly diagnosis: Diagnosis
  readonly input: DiagnosisInput
  readonly aftermath?: Aftermath | undefined
}): string {
  const { release, subject = `Release ${release}`, operations, diagnosis, input, aftermath } = options
  const { operation, cause, detail } = input.failure
  const step = operations.find(({ id }) => id === operation)
  const where = step ? ` at the step "${step.reason}"` : ''
  const late = cause === 'deadline' && !diagnosis.finding.includes(detail) ? `, ${detail.split(':')[0]}` : ''
  const { what, lines } = partsOfFinding(diagnosis)
  const paragraph = [
    what,
    `${subject} stopped${where}${late}.`,
    servingSentence(
      diagnosis,
      input,
      aftermath !== undefined && aftermath.kind !== 'left' && aftermath.kind !== 'migrating',
    ),
    aftermath ? aftermathSentence(aftermath, input) : '',
    input.failure.hint ?? '',
  ]
    .filter((part) => part !== '')
    .join(' ')
  return [
    paragraph,
    ...quoted('Its last lines', lines),
    ...quoted(`The last errors of ${diagnosis.errors?.replica}`, diagnosis.errors?.lines ?? []),
    ...(aftermath?.kind === 'migrating'
      ? quoted(`The last line of ${aftermath.replicas[0]}`, [aftermath.lastLine])
      : []),
  ].join('\n')
}

/** Divides a finding into one sentence, which ends with the decisive line of the log, and the lines that it quotes. */
export function partsOfFinding(diagnosis: Pick<Diagnosis, 'finding' | 'parts'>): {
  readonly what: string
  readonly parts: Diagnosis['parts']
  readonly lines: readonly string[]
} {
  const [found = '', ...lines] = diagnosis.finding.trim().split(/\s*\n/)
  const reason = firstLine(found).replace(/\.$/, '').replaceAll(restartPolicy, '')
  const decisive = decisiveLine(lines.map((line) => line.trim()))
  return {
    what: sentence(decisive === undefined ? reason : `${reason}: ${decisive}`),
    parts: decisive === undefined ? diagnosis.parts : { summary: sentence(reason), quote: decisive },
    lines: withoutCommonIndent(lines),
  }
}

/** Matches what a supervisor says about restarting a program, which no longer holds when the report is read. */
const restartPolicy =
  /; (exited [^;]+; at most \d+ restarts are allowed|it is tried again in \d+ s|restarts in \d+ ms)/g

/** Removes the common indentation. Relative indentation is preserved, so that error carets stay aligned. */
function withoutCommonIndent(lines: readonly string[]): readonly string[] {
  const indent = Math.min(...lines.map((line) => line.length - line.trimStart().length))
  return lines.map((line) => line.slice(indent))
}

function quoted(heading: string, lines: readonly string[]): readonly string[] {
  return lines.length > 0 ? ['', `${heading}:`, ...lines.map((line) => `  ${line}`)] : []
}

/**
 * Names the other replicas of the failed component that serve. Empty for a stalled network, whose nodes do not serve.
 */
export function servingSentence(
  diagnosis: Diagnosis,
  { failure, rendered, observation, chains }: DiagnosisInput,
  isOver: boolean,
): string {
  const workload = rendered.workloads.find(({ resource }) => resource === failure.resource)
  // A job has no clients.
  if (workload?.rolling.kind === 'once') return ''
  const observed = observation?.resources.find((resource) => resource.id === failure.resource)
  if (!observed || observed.replicas.length === 0 || failure.excuse === 'stalled-network') return ''
  const chain = chains.find(({ resource }) => resource === failure.resource)
  // A hung node still passes a probe of its port.
  const isSilent = (name: string) =>
    chain?.facts.nodes.some((one) => one.name === name && one.state === 'silent' && !one.isUnseen)
  const serving = observed.replicas
    .filter((replica) => serves(replica) && !isSilent(replica.name) && replica.name !== diagnosis.replica)
    .map((replica) => replica.name)
  // Manifests and charts have several workloads in one component.
  const siblings = observation?.resources.filter((one) => one !== observed && one.component === observed.component)
  if (serving.length === 0 && siblings?.some(({ replicas }) => replicas.some(serves))) return ''
  if (serving.length === 0) return `No replica of ${observed.component} ${isOver ? 'was serving' : 'serves'}.`
  const halt = chain && whyNoBlocks(chain)
  if (halt !== undefined) return `${listed(serving)} ${serving.length === 1 ? 'runs' : 'run'}, but ${halt}.`
  return `${listed(serving)} ${serving.length === 1 ? 'keeps' : 'keep'} serving.`
}

/** A report stops describing nodes as serving after this time plus five block times without a block. */
const blocklessMs = 5_000

function whyNoBlocks(chain: ObservedChain): string | undefined {
  const lack = chain.facts.voters && lackOfPower(chain, [])?.split('; ', 1)[0]
  const ageMs = headAgeMs(chain.facts) ?? 0
  const isBlockless = ageMs >= blocklessMs + 5_000 * chain.spec.blockTimeSeconds
  // The count assumes that an unresponsive node is the strongest validator, so trust it only if blocks have also stopped.
  const isCertain = chain.facts.nodes.every(({ state }) => state === 'answers')
  if (lack !== undefined && (isCertain || isBlockless)) return `no block is made: ${lack}`
  if (!isBlockless) return undefined
  const hasBlocks = chain.facts.nodes.some((node) => node.state === 'answers' && node.status.height > 0)
  return hasBlocks ? `no block was made for ${Math.round(ageMs / 1000)} s` : 'no block was made yet'
}

function hasHalt({ rendered }: DiagnosisInput): boolean {
  return rendered.workloads.some(({ component }) => haltHeightIn(rendered, component) !== undefined)
}

export function aftermathSentence(aftermath: Aftermath, input: DiagnosisInput): string {
  const back = (to: number | undefined) => (to === undefined ? 'to no release' : `to release ${to}`)
  switch (aftermath.kind) {
    case 'left':
      if (hasHalt(input)) return 'It was not rolled back, because no release goes back past a halt height.'
      return 'It was not rolled back.'
    case 'migrating':
      return `It was not rolled back, and nothing was stopped: the new program of ${listed(aftermath.replicas)} runs, and may be migrating its data.`
    case 'continued':
      return 'It only started the stopped stack again, so there is nothing to roll back. What has started keeps running.'
    case 'nothing-changed':
      return 'Nothing had been changed.'
    case 'rolled-back':
      return rolledBack(aftermath)
    case 'rollback-failed': {
      const { to, why, leftChanged = [] } = aftermath
      const failed = `Rolling back ${back(to)} failed too: ${partsOfFinding({ finding: why }).what}`
      if (leftChanged.length === 0) return failed
      return `${failed} It has left what others changed in ${listed(leftChanged)}, which may be the cause.`
    }
    case 'rollback-interrupted':
      return `Rolling back ${back(aftermath.to)} was interrupted.`
  }
}

function rolledBack({
  to,
  kept,
  givenBack,
  unverified = [],
  keepsData,
}: Extract<Aftermath, { readonly kind: 'rolled-back' }>): string {
  const but = kept.length === 0 ? '' : ` but ${listed(kept.map(({ component }) => component))}`
  // An adoption may have started nothing.
  const undone = givenBack.length === 0 ? 'everything that it had started was removed' : 'its changes were undone'
  return [
    to === undefined
      ? `There was no earlier release, so ${undone}; data is kept.`
      : `Every${keepsData ? ' program' : 'thing'}${but} was rolled back to release ${to}${unverified.length === 0 ? ' and verified' : ', but not verified'}.`,
    ...kept.map((chain) => `${chain.component} ${keptReason(chain)}.`),
    ...(givenBack.length === 0 ? [] : [`Restored to the previous owner: ${listed(givenBack)}.`]),
  ].join(' ')
}
