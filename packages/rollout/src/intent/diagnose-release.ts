import { mayFail } from '@windlass/errors/may-fail'
import { withDeadline } from '@windlass/facts/clock'
import { errorLines } from '@windlass/interfaces/log-text'
import { checkedAdvice, repetition } from '../change/checked-advice.ts'
import { type Advice, adviceOn, type CommandWords, isUncheckedRollback, nextSteps } from '../findings/advice.ts'
import { hasTrait, isCause } from '../findings/causes.ts'
import { diagnoseFailure } from '../findings/diagnose-failure.ts'
import { essentialFindings } from '../findings/essential-findings.ts'
import { findProblems, notesOnStops, unseenParts } from '../findings/find-problems.ts'
import { type Finding, worstState } from '../findings/finding.ts'
import { type ReleaseSnapshot, takeSnapshot } from '../findings/snapshot.ts'
import { memoryKillNotes } from '../findings/subjects/crash-findings.ts'
import { type DetectorPlace, detectorFindings, readDetectors } from '../findings/subjects/detector-findings.ts'
import { type Edge, edgeFindings } from '../findings/subjects/network-findings.ts'
import { brokenOffRelease, readHistory } from '../records/history.ts'
import { rollbackDestination } from '../records/rollback-destination.ts'
import { logIn, readMaskedLogs } from '../run/replica-log.ts'
import { type Command, commandOf, commandText } from '../store/command.ts'
import type { TargetContext } from '../store/target-context.ts'
import { releaseIntent, returnTo } from './release-intent.ts'

/** A problem with its likely cause and the steps to take. */
export interface DiagnosedSymptom extends Omit<Finding, 'facts' | 'likely' | 'continuedBy'>, Advice {
  readonly continuedBy?: string | undefined
  /** The observed facts, in one or two sentences. */
  readonly finding: string
}

export interface ReleaseDiagnosis {
  readonly state: Finding['state']
  readonly atMs: number
  readonly symptoms: readonly DiagnosedSymptom[]
  /** Remarks, such as parts that could not be observed and therefore do not count as healthy. */
  readonly notes: readonly string[]
}

export interface DiagnoseOptions extends TargetContext {
  readonly withinMs: number
  /** Restricts the symptoms to this component. */
  readonly component?: string | undefined
  /** Leaves out the symptoms of the component's other workloads. */
  readonly workload?: string | undefined
  readonly detectors: readonly DetectorPlace[]
  readonly edges: readonly Edge[]
  readonly words: CommandWords
}

/**
 * Takes one snapshot of a release and explains its problems. Always returns a result. Throws only the reason of
 * `signal`.
 */
export async function diagnoseRelease(options: DiagnoseOptions): Promise<ReleaseDiagnosis> {
  const { target, clock, signal, detectors: places, edges, words, component, workload } = options
  const snapshot = await takeSnapshot({ ...options, depth: 'everything' })
  const { observation } = snapshot
  const detectors = observation ? await readDetectors({ target, clock, signal, observation, detectors: places }) : []
  const detectorProblems = observation ? detectorFindings({ detectors, observation }) : []
  // A detector that cannot reach its cache or source reports that too.
  const isExplained = ({ cause, replica, component: own }: Finding) =>
    cause === 'detector-impaired' &&
    detectorProblems.some((one) => (one.replica ?? replica) === replica && one.component === own)
  const unseenServices = snapshot.services?.filter(({ cause }) => cause === 'not-seen') ?? []
  const problems = findProblems(snapshot).filter(
    (finding) => !isExplained(finding) && !unseenServices.includes(finding) && finding.cause !== 'key-idle',
  )
  const findings = essentialFindings([
    ...problems.map((finding) => withCauseOfFailure(finding, snapshot)),
    ...(observation ? [...edgeFindings(edges, observation), ...detectorProblems] : []),
  ])
    .filter(
      (finding) =>
        component === undefined || finding.component === component || finding.cause === 'namespace-terminating',
    )
    .filter((finding) => workload === undefined || (finding.workload ?? workload) === workload)
  const silent = detectors.filter(({ status }) => status === undefined)
  const explained = await Promise.all(findings.map((finding) => withLastErrors(options, finding)))
  const rollback = explained.flatMap(nextSteps).some(isUncheckedRollback) ? await checkedRollback(options) : []
  return {
    // A consumer that falls behind is a problem long before it affects health.
    state: worstState([...problems, ...findings]),
    atMs: snapshot.atMs,
    symptoms: explained.map((finding) => {
      const { facts, continuedBy, ...rest } = finding
      const steps = nextSteps(finding).flatMap((step) =>
        isUncheckedRollback(step) ? rollback.map((command) => ({ ...step, command })) : step,
      )
      return {
        ...rest,
        continuedBy: continuedBy && commandText(continuedBy),
        finding: facts,
        ...adviceOn(finding, words, steps),
      }
    }),
    notes: [
      ...memoryKillNotes(observation),
      ...notesOnStops(snapshot),
      ...unseenParts(snapshot),
      ...unseenServices.map(({ facts }) => facts),
      ...silent.map(({ replica }) => `not seen: ${replica} does not report its sources and cache`),
    ],
  }
}

/** Rehearses a rollback as a verdict does, and returns its command with the consents that it needs; none if it would be refused. */
async function checkedRollback({ target, clock, signal, withinMs }: DiagnoseOptions): Promise<readonly Command[]> {
  const task = async (limited: AbortSignal) => {
    const history = await readHistory({ records: target.records, signal: limited })
    const intent = releaseIntent(returnTo(rollbackDestination(history)), { command: commandOf('rollback') })
    const changeContext = { target, clock, signal: limited, emit: () => undefined, holder: 'diagnose' }
    return checkedAdvice(changeContext, [repetition(intent, 'go back')])
  }
  const checked = await withDeadline({ clock, ms: withinMs, signal, task }).catch(mayFail())
  signal.throwIfAborted()
  const commands = (checked?.state === 'done' ? checked.value : []).flatMap((step) =>
    step.kind === 'command' ? step.command : [],
  )
  // The words of the step do not warn that the data of an abandoned migration may be ruined.
  return commands.filter(({ name, consents }) => name === 'rollback' && !consents.includes('abandon-migration'))
}

/** A failed release with the cause of its failure, so that the advice is specific. */
function withCauseOfFailure(finding: Finding, { releases = [], verdict }: ReleaseSnapshot): Finding {
  const newest = brokenOffRelease(releases)
  if (finding.cause !== 'release-failed' || newest?.failure === undefined) return finding
  const { failure, rendered, paragraph = finding.facts } = newest
  const { cause: ofReason } = diagnoseFailure({ failure, rendered, chains: [] })
  // Several causes share one stored reason, and the verdict says which of them it was.
  const ofVerdict = (isCause(ofReason) && newest === releases.at(-1) && verdict?.cause?.kind) || ''
  const cause = [ofVerdict, ofReason].find(isCause) ?? finding.cause
  const { component = finding.component } = failure
  return { ...finding, cause, component, facts: paragraph }
}

async function withLastErrors(context: TargetContext, finding: Finding): Promise<Finding> {
  const { component, replica = `${component}-0`, facts } = finding
  if (component === undefined || !hasTrait(finding, 'reason-in-log') || facts.includes('\n')) return finding
  const lines = errorLines(logIn(await readMaskedLogs(context, component), replica))
  if (lines.length === 0) return finding
  return { ...finding, facts: [`${facts} The last errors of ${replica}:`, ...lines].join('\n  ') }
}
