import { writeFile } from 'node:fs/promises'
import type { CheckResult } from '@windlass/cluster/check-result'
import { confirms, fails, type Outcome, passes } from '@windlass/cluster/check-result'
import { readConfirmations, recordConfirmations, withConfirmation } from '@windlass/cluster/confirmations'
import { isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { goLiveChecks } from '@windlass/render/kubernetes/go-live'
import { renderObjects } from '@windlass/render/kubernetes/render-kubernetes'
import type { CommandWords } from '@windlass/rollout/advice'
import { expectedRelease, readHistory } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import { ruleRecommendations } from '@windlass/stack/namespace-rules'
import { containsPlaceholder } from '@windlass/stack/placeholder'
import type { Stack } from '@windlass/stack/stack'
import { uncheckedRouteAdvice } from '@windlass/stack/unchecked-services'
import { isGoodDrill } from '@windlass/target/drill'
import { type DatedDrill, drillText, readDrills } from '../backups/drills.ts'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { withImages } from '../images/with-images.ts'
import { commandWords } from '../load/command-words.ts'
import { readSourcesAt } from '../load/read-sources.ts'
import { loadWanted, runningStack } from '../load/wanted-stack.ts'
import { testReceivers } from '../operate/call-watcher.ts'
import { currentUser } from '../operate/procedure.ts'
import { checkLines } from '../reporters/check-lines.ts'
import { goLiveReport } from '../reporters/go-live-report.ts'
import { openClusterOf } from '../target/open-kubernetes.ts'
import { sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

interface GoLiveFlags {
  readonly file: string
  readonly env?: string | undefined
  /** Image of the pods that test connections; `true` for the default one. */
  readonly probe?: string | true
  /** IDs of checks that were confirmed by hand. */
  readonly confirmed?: readonly string[]
  /** A person has left this note on the confirmations. */
  readonly note?: string
  /** Number of days after which they expire. */
  readonly expires: number
  /** File for a page with everything that a security review asks for. */
  readonly report?: string
}

/** A result as `--json` prints it: the remedy is called `how`. */
export type GoLiveResult = Omit<CheckResult, 'remedy'> & { readonly how?: string | undefined }

const usualProbeImage = 'node:24-bookworm-slim'

/** Failed checks come first, then the ones that a person must confirm. */
const order: readonly CheckResult['state'][] = ['fail', 'confirm', 'confirmed', 'pass']

/** Runs the checks before a release takes real traffic. The exit code is 0 only if no check is left open. */
export async function goLive(options: GoLiveFlags, context: CommandContext): Promise<CommandResult> {
  const { stack } = await loadWanted({ ...options, isToDeploy: true }, context)
  return (stack.target === 'local' ? onServer : onCluster)(stack, options, context)
}

async function onCluster(described: Stack, options: GoLiveFlags, context: CommandContext): Promise<CommandResult> {
  const { file, probe, report } = options
  const signal = context.interruption.drain
  await using target = await openClusterOf(described, context)
  const { place } = target
  const stack =
    (await judgedRelease(target, context)) ??
    (await readSourcesAt((await withImages(described, target, context)).stack, target, signal))
  const checks = goLiveChecks(stack)
  refuseUnknown(options, checks)
  sayTarget(target, context, 'go-live', file)
  const seen = await place.goLive({
    checks,
    isPlaceholder: containsPlaceholder,
    testWatcher: () => checkWatcherDelivery(target, signal),
    probeImage: probe !== undefined ? (probe === true ? usualProbeImage : probe) : undefined,
    signal,
  })
  const atMs = place.nowMs()
  const { results, release } = await withRecords(seen, { target, options, atMs, signal })
  if (report !== undefined) {
    const title = `${stack.name} in ${stack.environment}, release ${release}`
    await writeFile(report, goLiveReport({ title, atMs, checks, results, objects: renderObjects({ stack }) }))
  }
  const completed = withCompleteCommands(results, commandWords(options, described, context))
  return resultOf(target, completed, [...ruleRecommendations(stack), ...uncheckedRouteAdvice(stack)])
}

async function onServer(stack: Stack, options: GoLiveFlags, context: CommandContext): Promise<CommandResult> {
  if (options.probe !== undefined || options.report !== undefined)
    throw usageError('--probe and --report are for a cluster.', 'Leave them out, or use --json.')
  const signal = context.interruption.drain
  const { serverGoLive } = await import('../server/server-go-live.ts')
  await using target = (await import('../target/open-local.ts')).openLocal(context)
  sayTarget(target, context, 'go-live', options.file)
  const released = (await judgedRelease(target, context)) ?? stack
  const seen = await serverGoLive(released, target, { testWatcher: () => checkWatcherDelivery(target, signal), signal })
  refuseUnknown(options, seen)
  const { results } = await withRecords(seen, { target, options, atMs: Date.now(), signal })
  const completed = withCompleteCommands(results, commandWords(options, stack, context))
  return resultOf(target, completed, uncheckedRouteAdvice(released))
}

/** Returns the stack of the running release. Says so if there is none, or if the user may not read it. */
async function judgedRelease({ records }: OpenedTarget, context: CommandContext): Promise<Stack | undefined> {
  const signal = context.interruption.drain
  const stack = await runningStack(records, signal).catch(mayFail())
  signal.throwIfAborted()
  if (stack === undefined && context.format !== 'json')
    context.terminal.stderr.write('No running release could be read, so the items follow the stack file.\n')
  return stack
}

function refuseUnknown({ confirmed = [] }: GoLiveFlags, checks: readonly { readonly id: string }[]): void {
  const unknown = confirmed.find((id) => !checks.some((check) => check.id === id))
  if (unknown === undefined) return
  throw usageError(
    `There is no item ${unknown}.`,
    'Use an id from the output of this command, in brackets after each item.',
  )
}

/** Records what the user confirms now, and completes the results by all confirmations and drills. */
async function withRecords(
  seen: readonly CheckResult[],
  run: {
    readonly target: OpenedTarget
    readonly options: GoLiveFlags
    readonly atMs: number
    readonly signal: AbortSignal
  },
): Promise<{ readonly results: readonly CheckResult[]; readonly release: number }> {
  const { target, atMs, signal } = run
  const { confirmed = [], note, expires } = run.options
  const stored = { records: target.records, signal }
  const remember = async () => {
    const { releases } = await readHistory(stored)
    const release = expectedRelease(releases)?.number ?? 0
    await recordConfirmations(stored, confirmed, { by: currentUser(), atMs, release, days: expires, note })
    const drills = await readDrills(target.records, signal)
    return { release, releases, drills, confirmations: await readConfirmations(stored) }
  }
  const { release, releases, drills, confirmations } = await remember().catch((error: unknown) => {
    // Who may not read the records of the release can still run its checks.
    if (confirmed.length > 0 || signal.aborted) throw error
    return { release: 0, releases: [], drills: [], confirmations: new Map() }
  })
  const results = seen.map((result) => {
    const drill = drills.find(({ component }) => result.id.startsWith(`restore-drilled/${component}/`))
    const tried = drill ? withDrill(result, drill, releases) : result
    return withConfirmation(tried, confirmations.get(result.id), { atMs, release })
  })
  return { results, release }
}

function resultOf(
  target: OpenedTarget,
  results: readonly CheckResult[],
  recommendations: readonly string[],
): CommandResult {
  const isOpen = results.some(({ state }) => state === 'fail' || state === 'confirm')
  return {
    exitCode: isOpen ? exitCode.failed : exitCode.done,
    data: { target: target.description, checks: results.map(printed), recommendations },
    lines: [
      ...checkLines(
        results
          .toSorted((a, b) => order.indexOf(a.state) - order.indexOf(b.state))
          .map(withId)
          .map(withoutRepeatedRemedy),
      ),
      ...recommendations.map((text) => `recommended: ${text}`),
    ],
  }
}

/** Names the id of a check that is open, for `--confirmed`. */
function withId(result: CheckResult): CheckResult {
  return result.remedy === undefined ? result : { ...result, detail: `${result.detail}  (${result.id})` }
}

/** Of several checks with the same remedy, only the last one shows it. */
function withoutRepeatedRemedy(result: CheckResult, index: number, all: readonly CheckResult[]): CheckResult {
  return all.slice(index + 1).some(({ remedy }) => remedy === result.remedy) ? { ...result, remedy: undefined } : result
}

function printed({ remedy, ...result }: CheckResult): GoLiveResult {
  return { ...result, how: remedy }
}

/** The last drill of a component replaces the confirmation that its backup was restored, until the component changes. */
function withDrill(result: CheckResult, drill: DatedDrill, releases: readonly Release[]): CheckResult {
  const detail = `${drillText(drill)}, on ${new Date(drill.atMs).toISOString().slice(0, 10)}`
  const remedy = `Run \`windlass drill ${drill.component}\` again.`
  if (drill.unverified) {
    const cure = 'Give its backup a `preset`, `dump` and `load`, or `stop: true`, and take a new one.'
    return { ...result, state: 'fail', detail, remedy: `${cure} ${remedy}` }
  }
  if (!isGoodDrill(drill)) return { ...result, state: 'fail', detail, remedy }
  if (drill.migratedBy) return { ...result, detail, remedy: `Take a new backup. ${remedy}` }
  const [then, now] = [releases.filter(({ createdAtMs }) => createdAtMs <= drill.atMs), releases].map((known) =>
    expectedRelease(known)
      ?.rendered.resources.flatMap(({ component, digest }) => (component === drill.component ? [digest] : []))
      .join(),
  )
  if (then === now) return { ...result, state: 'pass', detail, remedy: undefined }
  return { ...result, detail: `${detail}, but ${drill.component} has changed since`, remedy }
}

/** Lets the watcher send a test to each of its receivers, as `events --send-test` does, and judges the result for `go-live`. */
async function checkWatcherDelivery(target: OpenedTarget, signal: AbortSignal): Promise<Outcome> {
  try {
    const outcomes = await testReceivers(target, signal)
    const problems = outcomes.flatMap(({ receiver, problem }) =>
      problem === undefined ? [] : `${receiver}: ${problem}`,
    )
    if (problems.length > 0)
      return fails(
        problems.join('\n'),
        'Correct the receiver or its secret, deploy, and run `windlass events --send-test`.',
      )
    if (outcomes.length === 0) return fails('the running watcher has no receivers', 'Deploy the stack file.')
    return passes(`a test was accepted by ${outcomes.map(({ receiver }) => receiver).join(', ')}`)
  } catch (error) {
    if (!isCodedError(error) || signal.aborted) throw error
    return confirms(`not checked: ${error.message}`, error.hint)
  }
}

/** Adds the stack file, the environment and the cluster to the commands that remedies quote, so that they work as printed. */
function withCompleteCommands(results: readonly CheckResult[], words: CommandWords): readonly CheckResult[] {
  return results.map((result) => ({ ...result, remedy: result.remedy && completeCommands(result.remedy, words) }))
}

function completeCommands(text: string, { windlass, kubectl }: CommandWords): string {
  return text.replaceAll(/`(windlass|kubectl) ([^`]+)`/g, (quoted, program: string, command: string) => {
    const complete = program === 'windlass' ? windlass : kubectl
    return complete ? `\`${complete(command)}\`` : quoted
  })
}
