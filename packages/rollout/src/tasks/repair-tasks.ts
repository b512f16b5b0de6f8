import { isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { firstLine } from '@windlass/interfaces/log-text'
import { change } from '../change/change.ts'
import type { ChangeContext } from '../change/change-context.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import { type ActionFacts, actionIntent } from '../intent/action-intent.ts'
import { type OpenCanary, openCanaries, planReturn, returnText } from '../intent/release/abandoned-canary.ts'
import { brokenOffRelease, expectedRelease } from '../records/history.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { readStep } from '../traffic/decision.ts'
import { driftRepairs, type Repair, StuckNodes, volumeRepairs } from '../watch/repairs.ts'
import { lockHolderOf, type WatcherTask, type Watching } from './watcher-task.ts'

const minuteMs = 60_000
const dayMs = 24 * 60 * minuteMs
/** Time for a repair to take effect, before it is tried again. */
const restMs = 10 * minuteMs
/** An empty plan, used if another command has changed the release since the last poll. */
const noChange = { rendered: { resources: [], workloads: [] }, operations: [], warnings: [] }

/** Builds the context for running a plan in the name of the watcher. */
export function actionContext({ config, target, deadlines, clock }: Watching, signal: AbortSignal): ChangeContext {
  return {
    target,
    deadlines,
    clock,
    signal,
    observe: { defaultMs: 20_000 },
    emit: () => undefined,
    holder: lockHolderOf(config),
  }
}

/** Makes the repairs that the description allows, one at a time, and only for a problem that has been reported. */
export function repairs(watching: Watching): WatcherTask {
  const { config, watch, clock, withVolumeSize } = watching
  const { restart, grow, revert, perDay } = config.repairs
  const { state } = watch
  const stuck = new StuckNodes()
  const triedAtMs = new Map<string, number>()
  return {
    name: 'repairs',
    everyMs: watch.everyMs,
    async run(signal) {
      const snapshot = watch.latest
      if (snapshot === undefined) return
      const restarts = stuck
        .follow(snapshot, 4_000 * config.afterSeconds)
        .filter((one) => restart.includes(one.component))
      const nowMs = clock.nowMs()
      state.repairsAtMs = state.repairsAtMs.filter((atMs) => nowMs - atMs < dayMs)
      for (const [what, atMs] of triedAtMs) if (nowMs - atMs > restMs) triedAtMs.delete(what)
      const isUsedUp = state.repairsAtMs.length >= perDay
      watch.setFound('repairs', [], isUsedUp ? [`no more repairs for now: there were ${perDay} within a day`] : [])
      if (state.incidents.open.length === 0 || isUsedUp || !isAtRest(snapshot)) return

      const growths = withVolumeSize ? volumeRepairs(snapshot, grow, withVolumeSize) : []
      const incidentOf = ({ component }: Repair) =>
        state.incidents.open.find(({ members }) => members.some((one) => one.component === component))
      const repair = [...driftRepairs(snapshot, revert), ...growths, ...restarts].find(
        (one) => incidentOf(one) !== undefined && !triedAtMs.has(one.what),
      )
      const incident = repair && incidentOf(repair)
      if (!repair || !incident) return
      const outcome = await attempt(watching, repair, signal)
      if (outcome !== 'locked') triedAtMs.set(repair.what, clock.nowMs())
      const note = repairNotes[outcome]
      if (note) incident.repairs = [...incident.repairs, `${note}: ${repair.what}.`].slice(-3)
    },
  }
}

/** Whether no command changes the stack, and none has left a change half done. */
function isAtRest({ holder, releases = [], openChange }: ReleaseSnapshot): boolean {
  return holder === 'free' && !brokenOffRelease(releases) && !openChange?.isIndivisible
}

type RepairOutcome = Verdict['outcome'] | 'locked' | 'not'

/** What an incident says about a repair that has been made. */
const repairNotes: Partial<Record<RepairOutcome, string>> = {
  verified: 'Repaired by the watcher',
  'not-verified': 'Repaired by the watcher, but not verified',
}

async function attempt(watching: Watching, repair: Repair, signal: AbortSignal): Promise<RepairOutcome> {
  const { target, watch, clock, words } = watching
  const { what } = repair
  const plan = async ({ releases, signal }: ActionFacts) => {
    const rendered = expectedRelease(releases)?.rendered
    if (rendered === undefined || brokenOffRelease(releases)) return noChange
    return repair.plan(rendered, await target.observe({ wanted: rendered.resources, compare: 'present', signal }))
  }
  const agrees = async () => {
    // Count the repair before it starts, in case it crashes the watcher.
    watch.state.repairsAtMs.push(clock.nowMs())
    await watching.save()
    return true
  }
  try {
    const release = expectedRelease(watch.latest?.releases ?? [])?.number
    const result = await change(actionContext(watching, signal), actionIntent({ what, release, plan, agrees }))
    if (result.state !== 'failed') return result.state === 'done' ? result.verdict.outcome : 'not'
    const { number, paragraph = '' } = result.action
    const text = `${firstLine(paragraph)}\nNext: ${words.windlass(`history --action ${number}`)}`
    watch.announce({ type: 'action', severity: 'warning', title: `A repair has failed: ${what}.`, text })
  } catch (error) {
    signal.throwIfAborted()
    if (isCodedError(error, 'ROLLOUT_LOCKED')) return 'locked'
    const text = firstLine(describeError(error).message)
    watch.record({ type: 'action', severity: 'warning', title: `A repair was refused: ${what}.`, text })
  }
  return 'not'
}

/** Aborts a canary or blue-green release whose command has died, once the current step's deadline has passed. */
export function abandonedCanaries(watching: Watching): WatcherTask {
  const { target, watch, clock } = watching
  /** Maps each canary to when it was first seen without its command, and whether its obstacle has been reported. */
  let seen = new Map<string, { readonly sinceMs: number; isReported: boolean }>()
  return {
    name: 'abandoned trials',
    everyMs: watch.everyMs,
    async run(signal) {
      const { releases = [], observation, holder } = watch.latest ?? {}
      const found = observation && holder === 'free' ? openCanaries(releases, observation) : []
      // Leave a failed release alone if the user kept it with --no-rollback.
      const canaries = found.filter(({ percent = 0, release }) => percent > 0 && release.status !== 'failed')
      const fresh = () => ({ sinceMs: clock.nowMs(), isReported: false })
      seen = new Map(canaries.map(returnText).map((key) => [key, seen.get(key) ?? fresh()]))
      for (const canary of canaries) {
        const known = seen.get(returnText(canary)) ?? fresh()
        const step = await readStep({ records: target.records, signal }, { ...canary.release, status: 'running' })
        const { keepMs, stepMs } = canary.workload.trial
        if (clock.nowMs() < (step?.backAtMs ?? known.sinceMs + keepMs + stepMs)) continue
        const obstacle = await sendBack(watching, canary, signal)
        if (obstacle === undefined || known.isReported) continue
        known.isReported = true
        const { release, percent, workload } = canary
        watch.announce({
          type: 'release',
          severity: 'critical',
          title: `Release ${release.number} was abandoned, and its ${workload.component} keeps ${percent} % of the requests.`,
          text: `They cannot go back: ${obstacle}\nNext: ${watching.words.windlass('abort')}`,
        })
      }
    },
  }
}

/** Routes traffic back to the old version. Returns the reason if it cannot, and `undefined` on success or if another command took over. */
async function sendBack(watching: Watching, canary: OpenCanary, signal: AbortSignal): Promise<string | undefined> {
  if (!canary.canReturn) return 'the old version is gone or not ready.'
  const { watch, words } = watching
  const what = returnText(canary)
  const plan = ({ releases, observation }: ActionFacts) => {
    const now = openCanaries(releases, observation).find((one) => returnText(one) === what)
    if (!now?.canReturn || now.percent !== canary.percent) return noChange
    return planReturn(now)
  }
  try {
    const result = await change(actionContext(watching, signal), actionIntent({ what, plan }))
    if (result.state === 'failed') return firstLine(result.action.paragraph ?? '')
    if (result.state !== 'done') return undefined
  } catch (error) {
    signal.throwIfAborted()
    return isCodedError(error, 'ROLLOUT_LOCKED') ? undefined : firstLine(describeError(error).message)
  }
  const { release, percent, workload } = canary
  watch.announce({
    type: 'release',
    severity: 'warning',
    title: `Release ${release.number} was abandoned at ${percent} %: all requests go to the old ${workload.component} again.`,
    text: `The new version still runs, without requests.\nNext: ${words.windlass('abort')}, or deploy again`,
  })
  return undefined
}
